// Finds actors that have messages and handle none. Time is counted in samples, so none passes while the whole process is paused.
// Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace holdfast::node {

struct progress_sample {
  std::string name;
  std::uint64_t life = 0;
  std::uint64_t handled = 0;
  std::uint64_t queued = 0;
  bool busy = false;          ///< it is inside a message handler
  bool own_thread = false;    ///< which may wait for the disk
  const void* lane = nullptr; ///< actors with the same value share a thread; null: the supervisor's
};

enum class progress_state : std::uint8_t {
  moving,
  late,    ///< it has handled nothing for a moment
  stuck,   ///< its thread is known to run
  blocked, ///< its thread may not
};

class progress_monitor {
public:
  static constexpr std::chrono::milliseconds late_after{750};
  static constexpr std::chrono::seconds stuck_after{2};
  /// For one handler on a thread of its own. The health rules judge a slow disk sooner, and compare it with the others'.
  static constexpr std::chrono::seconds disk_wait_limit{60};

  /// `interval`: since the previous call.
  void observe(const std::vector<progress_sample>& samples, std::chrono::milliseconds interval);
  [[nodiscard]] progress_state state_of(const std::string& name) const;

private:
  struct record {
    std::uint64_t life = 0;
    std::uint64_t handled = 0;
    std::chrono::milliseconds still{0};
    std::chrono::milliseconds idle{0}; ///< the end of `still` in which its thread was free to run it
    progress_state state = progress_state::moving;
  };

  std::map<std::string, record> records_;
  std::map<const void*, std::chrono::milliseconds>
      lane_still_; ///< since any actor of the lane handled a message
};

} // namespace holdfast::node
