// The two secrets behind every API token, as objects of the store that no route serves:
//
//   _secrets  baseTokenSecret      {"Val": text of 32 bytes}
//   _secrets  systemGrantorSecret  {"Val": text of 32 bytes}
//
// Pure; any thread.
#pragma once

#include "store/object_view.hpp"

#include <string>
#include <string_view>

namespace holdfast::msg {

inline constexpr std::string_view base_token_secret = "baseTokenSecret";
inline constexpr std::string_view system_grantor_secret = "systemGrantorSecret";

struct system_secrets {
  std::string base_token;     ///< signs
  std::string system_grantor; ///< part of what every token refers to
};

/// Empty texts for what is not there.
[[nodiscard]] system_secrets read_system_secrets(const object_view& view);
/// One of them as it is stored.
[[nodiscard]] std::string secret_json(std::string_view value);

} // namespace holdfast::msg
