// The credential of whoever can read this node's base root (nodefiles/local_access.hpp). It depends on no user, stored secret or
// clock, so it works in every state. No other node knows it, so it opens nothing after a removal. Any thread.
#pragma once

#include "actors/api/http/request_context.hpp"

#include <string>
#include <string_view>

namespace holdfast::api {

/// Random for each process, so that a copy of the base root holds no valid token. Secret.
[[nodiscard]] const std::string& owner_token();
/// A superuser if `token` is the owner's and the request comes directly from this host; otherwise null.
/// `instance` marks the requests that this API makes itself for a client, such as the commit of an upload.
[[nodiscard]] identity_ptr owner_identity(const net::http_head& head, std::string_view token,
                                          std::string_view instance);

} // namespace holdfast::api
