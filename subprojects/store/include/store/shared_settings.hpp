// The daemon options that should be equal on all members, as `system/consensus/health` reports them. Pure values.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

struct shared_setting {
  std::string option{}; ///< the flag
  std::string value{};  ///< for people; never a secret
  static void fields(auto& self, auto&& map) { map("Option", self.option, "Value", self.value); }
};

/// Empty for a member of a release before 0.4.0.
struct shared_settings {
  std::vector<shared_setting> list{};
  static void fields(auto& self, auto&& map) { map("Settings", self.list); }
};

/// "8092" for the ApiUrl "https://host:8092". Empty if it names no port.
[[nodiscard]] inline std::string port_of_url(std::string_view url) {
  const auto colon = url.find_last_not_of("0123456789");
  return colon != std::string_view::npos && url[colon] == ':' ? std::string(url.substr(colon + 1))
                                                              : std::string();
}

} // namespace holdfast::msg
