// The credential of whoever can read this node's base root (nodefiles/local_access.hpp). It depends on no user, stored secret or
// clock, so it works in every state. No other node knows it, so it opens nothing after a removal. Any thread.
#pragma once

#include "actors/api/http/request_context.hpp"

#include <string>
#include <string_view>

namespace holdfast::api {

/// Random for each process, so that a copy of the base root holds no valid token. Secret.
[[nodiscard]] const std::string& owner_token();
/// The same for this host's backup timer, whose hooks may read it. It has only the permission system:backup.
[[nodiscard]] const std::string& backup_token();
inline constexpr std::string_view backup_account_name = "node/backup";
/// True for a request with that token which the active member must handle. That member does not know the token.
[[nodiscard]] bool is_relayed_backup_call(const net::http_head& head);

/// The identity of either token if the request comes directly from this host; otherwise null.
/// `instance` marks the requests that this API makes itself for a client, such as the commit of an upload.
[[nodiscard]] identity_ptr owner_identity(const net::http_head& head, std::string_view token,
                                          std::string_view instance);

} // namespace holdfast::api
