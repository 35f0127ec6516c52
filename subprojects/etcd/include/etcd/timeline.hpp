// Detects that the keyspace may have lost acknowledged writes: by a restore, `ha recover` or the failover of a pair.
//
// These leave their own marks in the store, and the head has the marks that it was written under. While they differ, no
// member serves the keyspace. The active member then moves the revision above any that clients have seen, compacts, and
// changes the cluster ID, so that clients read everything again.
#pragma once

#include "etcd/records.hpp"
#include "store/object_view.hpp"

namespace holdfast::etcd {

struct store_marks {
  timeline line;
  bool failed_over = false;   ///< the pair's current epoch began without a handover
  bool needs_upgrade = false; ///< the cluster's log has an earlier format than log_format
  bool allows_large = true;   ///< unless it has an earlier one than large_work_format
};

/// Parses the records only when they have changed.
class marks_reader {
public:
  [[nodiscard]] const store_marks& read(const msg::object_view& view);

private:
  std::array<msg::object_ref, 3> records_;
  store_marks marks_;
};

/// False until the keyspace has been created, and after writes may have been lost.
[[nodiscard]] bool is_servable(const head_record& head, const store_marks& marks);

/// Makes the keyspace servable, and raises its term.
void take_over(head_record& head, const store_marks& marks, std::uint64_t random, std::int64_t unix_us);

/// True while writes must wait, because the next take_over() could otherwise repeat their revisions. That takes an
/// average of 50,000 revisions a second since the revision was last moved.
[[nodiscard]] bool is_ahead_of_clock(std::int64_t revision, std::int64_t unix_us);

/// A number for a text, which is the same on every member and in every release.
[[nodiscard]] std::uint64_t stable_id(std::string_view text);

} // namespace holdfast::etcd
