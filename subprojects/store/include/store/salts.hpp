// Clients choose the keys and secrets of objects, and can choose the same ones again. A salt is a random text from the
// server, which keeps what was issued for an earlier object or secret from becoming valid again. Log format 5.
//
//   prefix         key        object
//   _token_salts   KIND/KEY   "SALT"   for a user or machine whose Secret a client has chosen
//   _key_salts     KIND/KEY   "SALT"   for the key of an object's secure values
//
// A missing row equals an empty salt, which gives the tokens and keys of earlier releases. A deleted object that had
// secure values or a salt leaves a row in _key_salts, so that it can be imported again. Pure; any thread.
#pragma once

#include "store/object_view.hpp"

#include <string>

namespace holdfast::msg {

inline constexpr std::uint32_t salts_format = 5;
inline constexpr std::string_view token_salts_prefix = "_token_salts";
inline constexpr std::string_view key_salts_prefix = "_key_salts";

/// `text` with the salt of `object`, which is KIND/KEY.
[[nodiscard]] inline std::string salted(const object_view& view, std::string_view salts,
                                        std::string_view object, std::string text) {
  if (const auto row = view.get(salts, object); row && row->json != R"("")")
    text.append("\n").append(row->json);
  return text;
}

} // namespace holdfast::msg
