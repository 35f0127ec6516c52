// Objects whose writers have lost against each other lately. A request loop knows only its own writes under way, so two loops that
// write one object make each other fail. While an object is in here, the first loop alone writes it. Objects share places by their
// hash: a wrong yes costs a request its way to the first loop. Pure; any thread.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string_view>

namespace holdfast::api {

class contested_objects {
public:
  using instant = std::chrono::steady_clock::time_point;

  void contest(std::string_view prefix, std::string_view key, instant until) {
    auto& place = until_[place_for(prefix, key)];
    for (auto known = place.load(); known < until && !place.compare_exchange_weak(known, until);) {
    }
  }
  [[nodiscard]] bool contested(std::string_view prefix, std::string_view key, instant now) const {
    return now < until_[place_for(prefix, key)].load(std::memory_order_relaxed);
  }

private:
  static constexpr std::size_t places = 2048;
  static std::size_t place_for(std::string_view prefix, std::string_view key) {
    const std::hash<std::string_view> hash;
    return (hash(prefix) ^ hash(key)) % places;
  }

  std::array<std::atomic<instant>, places> until_{};
};

} // namespace holdfast::api
