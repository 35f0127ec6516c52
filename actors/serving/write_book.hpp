// The writes that this node answered lately, with their times: the last 1,024, and the slowest of the last hour. A slow one keeps a
// copy of its marks, which the ring has overwritten by the time somebody asks. Times are nanoseconds of the steady clock.
// Event loop only.
#pragma once

#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/mark_ring.hpp"
#include "actors/runtime/recording.hpp"
#include "actors/runtime/time_histogram.hpp"

#include <chrono>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// The log index of a write, told to the member that passed it on. It goes no further.
inline constexpr std::string_view written_at_header = "x-holdfast-index";

[[nodiscard]] inline std::int64_t steady_ns() {
  return runtime::clock::now().time_since_epoch().count();
}

struct write_times {
  std::uint64_t index = 0;
  std::int64_t received_ns = 0;
  std::int64_t planned_ns = 0; ///< of a forwarded one: when it was sent on
  std::int64_t answered_ns = 0;
  bool forwarded = false;

  [[nodiscard]] std::int64_t took_ns() const { return answered_ns - received_ns; }
};

struct noted_write {
  write_times times;
  std::string method;
  std::string path; ///< its first 120 bytes, without the query
  std::string principal;
  std::vector<runtime::write_mark> marks;
};

class write_book {
public:
  static constexpr std::size_t slowest_kept = 32;

  explicit write_book(runtime::directory_ptr directory) : directory_(std::move(directory)) {}

  void note(const write_times& times, std::string_view method, std::string_view path,
            std::string_view principal);
  /// Forgets the noted writes, and keeps the counters.
  void reset(runtime::directory_ptr directory) {
    directory_ = std::move(directory);
    last_.clear();
    noted_ = 0;
    periods_.clear();
  }
  void count_read(std::uint64_t reads = 1) { reads_ += reads; }

  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  [[nodiscard]] const runtime::time_histogram& times() const { return times_; }
  /// Null when it was not asked of this node, or is forgotten. Good until the next note().
  [[nodiscard]] const noted_write* find(std::uint64_t index) const;
  /// All steps of that write on this node that are still known, in the order of their time.
  [[nodiscard]] std::vector<runtime::write_mark> marks_of(std::uint64_t index) const;
  /// The slowest first; the slowest of each ten minutes is among them. Good until the next note().
  [[nodiscard]] std::vector<const noted_write*> slowest(std::int64_t now_ns) const;

private:
  /// Ten minutes.
  struct period {
    std::int64_t began_ns = 0;
    std::vector<noted_write> slowest; ///< the slowest first
  };
  void keep_if_slow(const noted_write& write);

  runtime::directory_ptr directory_;
  std::vector<noted_write> last_;
  std::size_t noted_ = 0;
  std::deque<period> periods_;
  runtime::time_histogram times_;
  std::uint64_t reads_ = 0;
};

} // namespace holdfast::api
