// Which user an etcd client's login or certificate names. Pure; any thread.
#pragma once

#include "objects/name_rules.hpp"
#include "util/hex.hpp"

namespace holdfast::api {

/// A name that no user can have is escaped: "system:node" is the user "etcd--system_3anode". So is a name that looks like
/// such a result, because two names must never share a user.
[[nodiscard]] inline std::string user_of_etcd_name(std::string_view name) {
  std::string out = "etcd--";
  const auto rest = name.substr(name.starts_with(out) ? out.size() : 0);
  if (valid_name(key_rule::user, rest) &&
      (rest == name || (rest.find('_') == rest.npos && !rest.starts_with(out))))
    return std::string(name);
  for (const char c : name) {
    const bool plain =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
    out += plain ? std::string(1, c) : '_' + msg::to_hex(std::string_view(&c, 1));
  }
  return out;
}

} // namespace holdfast::api
