// Decides which job logs move from the store to files. Pure; one owner.
#pragma once

#include "rebar/jobs/log_parts.hpp"

#include <set>

namespace holdfast::api {

/// A log that has had no append for this long moves as if its job had ended. That covers every way of abandoning a job.
inline constexpr std::int64_t idle_log_ms = 60'000;
/// With more in the store, the longer logs of running jobs move too.
inline constexpr std::size_t log_room_target = std::size_t{4} << 20;
/// A larger move cannot be planned over appends that are under way (proposed_writes::most_expected).
inline constexpr std::size_t most_pieces_in_line = 200;

struct log_batch {
  std::vector<log_move> separate; ///< each gets its own file
  std::vector<log_move> packed;   ///< empty until there are enough for a pack
};

/// Tracks the logs that have text in the store, so that its cost does not depend on the number of earlier jobs.
class log_backlog {
public:
  [[nodiscard]] log_batch next(const msg::object_view& view, msg::log_time now);

private:
  void follow(const msg::object_view& view);

  std::set<std::string, std::less<>> jobs_;
  std::string last_; ///< the next batch starts after this job, so that all get a turn
  msg::revision seen_;
  std::uint64_t lineage_ = 0;
};

} // namespace holdfast::api
