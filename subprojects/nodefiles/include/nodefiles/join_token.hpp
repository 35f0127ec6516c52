// The text of a join token: hfjoin1.ID.BODY.CHECK. BODY is the other fields, separated by spaces, in base64url. CHECK is the first
// eight hex digits of the SHA-256 of what precedes it, and detects copying mistakes. Only ID is not secret. Pure.
#pragma once

#include "util/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cluster {

inline constexpr std::string_view join_token_prefix = "hfjoin1.";
inline constexpr std::size_t max_join_token_bytes = 16 << 10;

struct join_token {
  std::string id{};
  std::string secret{};
  std::string cluster_id{};
  std::string root{}; ///< SHA-256 of the root certificate whose key the cluster must prove to have
  std::vector<std::string> urls{}; ///< where to try
  bool operator==(const join_token&) const = default;
};

[[nodiscard]] std::string encode_join_token(const join_token& token);
/// White space is ignored anywhere, because terminals and mail wrap long lines. An error never quotes the text.
[[nodiscard]] msg::result<join_token> parse_join_token(std::string_view text);

} // namespace holdfast::cluster
