// Links that give one file to whoever has them (contract §4). `?signature=` holds a token (subprojects/crypto/include/crypto/api_token.hpp) of
// the user who made the link, signed with a key that depends on the link's path. So it opens no other path, is no
// token for the header Authorization, and ends as that user's tokens and rights do. Pure; any thread.
// Requirement: API-38.
#pragma once

#include "net/http/http_exchange.hpp"
#include "store/system_secrets.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// What signs the links to a path, which is decoded and begins with /api/v3/.
[[nodiscard]] inline msg::system_secrets link_secrets(msg::system_secrets secrets, std::string_view path) {
  secrets.base_token += "\nlink\n" + std::string(path);
  return secrets;
}

/// The signature of a request that reads and has no other credential.
[[nodiscard]] inline std::optional<std::string_view> link_signature(const net::http_head& head) {
  const bool reads = head.method == net::http_method::get || head.method == net::http_method::head;
  return reads && head.header("authorization").empty() ? head.query_value("signature") : std::nullopt;
}

} // namespace holdfast::api
