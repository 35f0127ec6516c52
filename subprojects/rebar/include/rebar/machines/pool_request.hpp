// Checks the body of a request that moves machines between pools or states. Pure.
#pragma once

#include "util/json_value.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// Throws api_error 400 if ignoring a part of the body could move other machines than were meant. `warnings` gets a few
/// of the other parts that have no effect.
[[nodiscard]] json::document read_pool_request(std::string_view body, std::vector<std::string>& warnings);

} // namespace holdfast::api
