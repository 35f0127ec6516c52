// The link from one member to another, as the first of them measures it. Pure values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace holdfast::msg {

/// The numbers are exchanged between members.
enum class link_condition : std::uint8_t {
  unknown,
  up,
  lossy,   ///< it works, but has lost packets for several seconds
  one_way, ///< it works through the connection that the other member opened, but this member cannot open one
  silent,  ///< it is connected, but no messages arrive
  blocked, ///< it is down, although the other member's connection attempts arrive
  down,
};
inline constexpr std::array<std::string_view, 7> link_condition_names{
    "unknown", "up", "lossy", "one-way", "silent", "blocked", "down"};

[[nodiscard]] constexpr std::string_view name_of(link_condition condition) {
  return link_condition_names.at(static_cast<std::size_t>(condition));
}

[[nodiscard]] constexpr link_condition link_condition_named(std::string_view name) {
  const auto* found = std::ranges::find(link_condition_names, name);
  return found == link_condition_names.end()
             ? link_condition::unknown
             : static_cast<link_condition>(found - link_condition_names.begin());
}

/// Messages of the other member arrive.
[[nodiscard]] constexpr bool works(link_condition condition) {
  return condition >= link_condition::up && condition <= link_condition::one_way;
}

/// There is no connection. A silent link is not broken, because the member at its other end may hang.
[[nodiscard]] constexpr bool is_broken(link_condition condition) {
  return condition >= link_condition::blocked;
}

struct link_quality {
  link_condition condition = link_condition::unknown;
  std::uint32_t round_trip_us = 0; ///< 0: neither it nor the loss is measured
  std::uint8_t loss_percent = 0;   ///< of the packets to the other member

  static void fields(auto& self, auto&& map) {
    std::string state(name_of(self.condition));
    std::uint32_t loss = self.loss_percent;
    map("State", state, "RoundTripUs", self.round_trip_us, "LossPercent", loss);
    if constexpr (!std::is_const_v<std::remove_reference_t<decltype(self)>>) {
      self.condition = link_condition_named(state);
      self.loss_percent = static_cast<std::uint8_t>(std::min<std::uint32_t>(loss, 100));
    }
  }
};

} // namespace holdfast::msg
