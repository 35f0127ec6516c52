#include "util/error_table.hpp"

#include <algorithm>

namespace holdfast::msg {

namespace {

/// A burst during a failover or a restart is shorter than this.
constexpr std::chrono::steady_clock::duration shortest_recurrence = std::chrono::seconds(5);
constexpr auto longest_retry_interval = std::chrono::seconds(90);
constexpr unsigned fewest_occurrences = 3;

} // namespace

void error_table::note_occurrence(persistent_error error, time_point now) {
  const std::lock_guard lock(mutex_);
  auto& known = entries_[error.event];
  if (known.occurrences == 0 || now - known.last > longest_retry_interval ||
      (known.occurrences > 1 && now > known.expires)) {
    known.occurrences = 0;
    known.first = known.last = now;
  }
  ++known.occurrences;
  known.expires = now + std::max(shortest_recurrence, 2 * (now - known.last));
  known.last = now;
  known.error = std::move(error);
}

bool error_table::raise(persistent_error error) {
  const std::lock_guard lock(mutex_);
  auto& known = entries_[error.event];
  const bool changed = !known.raised || known.error.reason != error.reason;
  known.raised = true;
  known.error = std::move(error);
  return changed;
}

void error_table::resolve(std::string_view event) {
  const std::lock_guard lock(mutex_);
  if (const auto found = entries_.find(event); found != entries_.end())
    entries_.erase(found);
}

std::vector<persistent_error> error_table::current(time_point now) const {
  const std::lock_guard lock(mutex_);
  std::vector<persistent_error> out;
  for (const auto& [event, known] : entries_) {
    const bool recurs = known.occurrences >= fewest_occurrences &&
                        known.last - known.first >= shortest_recurrence && now <= known.expires;
    if (known.raised || recurs)
      out.push_back(known.error);
  }
  return out;
}

error_table& logged_errors() {
  static error_table table;
  return table;
}

} // namespace holdfast::msg
