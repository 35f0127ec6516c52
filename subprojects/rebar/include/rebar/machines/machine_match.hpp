// `whoami` (contract §3.10): which stored machine is the one that describes itself by its fingerprint and its MAC
// addresses. Pure: any thread. Requirement: API-13.
#pragma once

#include "store/object_view.hpp"

#include <string>
#include <string_view>

namespace holdfast::api {

class identity;

/// The body with `Result` filled in: Score and Uuid of the best machine among those that the asker has the right
/// `whoami` for. `Result` is empty when none is alike enough, or two are equally so. It never holds a token,
/// because a fingerprint is no secret. Throws api_error 400 for a body that is no JSON object.
[[nodiscard]] std::string whoami_json(const msg::object_view& view, std::string_view body,
                                      const identity& asker,
                                      std::string_view discovery_token = {});

} // namespace holdfast::api
