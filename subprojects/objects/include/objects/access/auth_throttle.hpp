// Slows down a source that keeps sending wrong passwords. Pure: time comes in. Event loop.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

namespace holdfast::api {

class auth_throttle {
public:
  struct verdict {
    std::chrono::milliseconds wait{0}; ///< for the answer, and before the next password is looked at
    unsigned count = 0;                ///< failures without a quiet minute between them
  };
  /// Notes a failure of that source: no wait for the first three, then 100 ms doubling to 2 s. A quiet minute
  /// forgives. Remembers at most 1024 sources.
  verdict failed(std::string_view source, std::int64_t now_ms);
  /// How much longer passwords of that source are refused without a check.
  [[nodiscard]] std::chrono::milliseconds closed_for(std::string_view source, std::int64_t now_ms) const;
  void succeeded(std::string_view source);
  [[nodiscard]] std::size_t size() const { return seen_.size(); }

private:
  struct entry {
    unsigned count = 0;
    std::int64_t last_ms = 0;
    std::chrono::milliseconds wait{0};
  };
  std::unordered_map<std::string, entry> seen_;
};

} // namespace holdfast::api
