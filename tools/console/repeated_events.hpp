// Every member records the events of the whole cluster in its own journal. This finds the repeats. Pure.
#pragma once

#include "tools/console/journal.hpp"

namespace holdfast::cli::console {

class repeated_events {
public:
  /// Call it for all entries at hand before repeats(), so that the replicated record of a change of the active member
  /// wins over a member's own account of that change.
  void expect(const line& entry);
  /// Whether an earlier call had another member's entry for the same event. Call it in the order of time.
  [[nodiscard]] bool repeats(const line& entry);

private:
  struct sighting {
    std::int64_t at_ms = 0;
    std::set<std::string> nodes;
  };

  std::set<std::int64_t> recorded_terms_;
  std::map<std::string, sighting> last_; ///< by event
};

/// In the order of time.
[[nodiscard]] std::vector<line_ptr> distinct_events(const merged_journal& journal);

} // namespace holdfast::cli::console
