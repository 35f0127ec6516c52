// An actor's state in its own words. It may name members by raft ID or ConsensusID, and must hold no secret and no
// stored value.
#pragma once

#include "actors/runtime/inspection/waits.hpp"

#include <chrono>
#include <fmt/format.h>
#include <optional>
#include <vector>

namespace holdfast::runtime {

struct actor_state {
  static constexpr std::size_t most_facts = 48;
  static constexpr std::size_t most_waits = 16;
  /// The duration of a wait that is normal by itself, and matters only when a request is late.
  static constexpr std::chrono::nanoseconds routine{0};

  struct wait {
    wait_reason reason;
    std::optional<std::chrono::nanoseconds> lasted; ///< nothing: not measured, but worth attention
  };

  /// An empty value is left out.
  template <class... Values>
  void add(std::string name, fmt::format_string<Values...> format, Values&&... values) {
    if (facts.size() == most_facts)
      ++omitted;
    else if (auto value = fmt::format(format, std::forward<Values>(values)...); !value.empty())
      facts.emplace_back(std::move(name), std::move(value));
  }

  /// The first wait is the one that delays the actor's requests.
  void waits_for(wait_reason reason, std::optional<std::chrono::nanoseconds> lasted = std::nullopt) {
    if (waits.size() < most_waits)
      waits.push_back({std::move(reason), lasted});
  }

  std::vector<std::pair<std::string, std::string>> facts;
  std::vector<wait> waits;
  std::size_t omitted = 0;
  std::int64_t at_ns = 0; ///< of the steady clock
};

[[nodiscard]] inline std::int64_t in_ms(std::chrono::nanoseconds span) {
  return span / std::chrono::milliseconds(1);
}

/// What an actor is for, in one line. Empty for an unknown name, which the supervisor refuses to start.
[[nodiscard]] std::string_view purpose_of(std::string_view actor);

} // namespace holdfast::runtime
