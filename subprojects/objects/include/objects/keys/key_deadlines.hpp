// When each key with a lifetime expires, on the monotonic clock of the active member. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace holdfast::api {

class key_deadlines {
public:
  using time_point = std::chrono::steady_clock::time_point;
  struct version {
    std::string key;
    std::uint64_t revision = 0;
  };

  /// Starts a full lifetime, unless this revision or a later one is known.
  void start(const version& which, std::chrono::milliseconds ttl, bool revoked, time_point now);
  /// Leaves a later revision alone.
  void forget(const version& which);
  /// False if the key is revoked or was returned by due(). A revision that is not known yet starts later than `now` anyway.
  [[nodiscard]] bool renew(const version& which, time_point now);
  /// They can no longer be renewed, and are returned again until they are forgotten.
  [[nodiscard]] std::vector<version> due(time_point now, std::size_t most);
  [[nodiscard]] time_point next() const { return queue_.empty() ? time_point::max() : queue_.begin()->first; }

private:
  struct entry {
    std::uint64_t revision = 0;
    std::chrono::milliseconds ttl{0};
    time_point deadline;
    bool renewable = true;
  };
  void schedule(const std::string& key, entry& found, time_point now);

  std::map<std::string, entry> entries_;
  std::set<std::pair<time_point, std::string>> queue_;
};

} // namespace holdfast::api
