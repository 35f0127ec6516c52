// Rule R15: whether another member has better links than this one. Pure: times are handed in.
#pragma once

#include "actors/consensus/summary_book.hpp"

#include <deque>
#include <set>

namespace holdfast::consensus {

inline constexpr unsigned rule_of_links = 15;
/// The bit of member_digest::signs that belongs to no rule: the member's last attempt to add the virtual IP failed.
inline constexpr unsigned sign_of_failed_add = 0;

struct link_verdict {
  std::set<std::string> better; ///< raft IDs
  std::string figures;          ///< for people; empty if none is better
};

/// `voters` and `candidates` are raft IDs; the latter could hold the active role. `lease_lapses`: this member keeps losing its
/// lease, so that any lossy link counts, and not only one with heavy loss.
[[nodiscard]] link_verdict compare_links(const cluster_view& view, const std::set<std::string>& voters,
                                         const std::set<std::string>& candidates, bool lease_lapses);

/// Counts how often the active member loses its lease.
class lapse_counter {
public:
  void observe(bool active, bool holds_lease, raft::instant now);
  /// Twice within the last minute.
  [[nodiscard]] bool is_repeated() const { return lapses_.size() >= 2; }

private:
  bool held_ = false;
  std::deque<raft::instant> lapses_;
};

} // namespace holdfast::consensus
