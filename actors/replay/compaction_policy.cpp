#include "actors/replay/compaction_policy.hpp"

#include <algorithm>

namespace holdfast::replay {

namespace {

/// Beside `held` bytes and a new log file. The log writer has a reserve for a very small snapshot.
bool snapshot_fits(const log_facts& facts, std::uint64_t held, std::uint64_t snapshot) {
  return snapshot <= space::mib || held + snapshot + 2 * space::mib <= facts.room.disk;
}

/// The pending snapshot has no room, but enough has been deleted for a new one.
bool replaces_pending_snapshot(const log_facts& facts) {
  return !snapshot_fits(facts, facts.wal_bytes, facts.pending_snapshot_bytes) &&
         snapshot_fits(facts, facts.wal_bytes, facts.next_snapshot_bytes);
}

/// Two cuts in a row leave two current snapshots and nothing else, so this cannot stay true.
bool is_short_of_space(const log_facts& facts) {
  const auto garbage = space::saturating_sub(facts.wal_bytes, 2 * facts.next_snapshot_bytes + 3 * space::mib);
  // A small member gets earlier snapshots, but not so many that they cost the others more than twice their log.
  const auto snapshot = std::max(facts.last_snapshot_bytes, facts.next_snapshot_bytes);
  const auto allowance =
      std::min(facts.allowance(), std::max(space::log_allowance(facts.smallest.disk, snapshot), snapshot / 2));
  if (facts.written_bytes() > allowance || garbage > 2 * allowance || facts.snapshot_wanted)
    return true;
  // A start holds the headers of all entries of both generations in memory.
  if (facts.log_entries > std::max<std::uint64_t>(facts.smallest.memory / 512, 100'000))
    return true;
  // After a large deletion, files and other programs should get the space.
  return facts.idle && !facts.snapshot_being_sent && facts.wal_bytes > facts.smallest.disk / 8 &&
         garbage > 8 * facts.next_snapshot_bytes;
}

} // namespace

std::uint64_t log_facts::allowance() const {
  return space::log_allowance(room.disk, std::max(last_snapshot_bytes, next_snapshot_bytes));
}

compaction_decision decide_compaction(const log_facts& facts, const compaction_limits& limits) {
  if (facts.cut_pending)
    return replaces_pending_snapshot(facts) ? compaction_decision::cut_for_space : compaction_decision::wait;
  if (!snapshot_fits(facts, facts.last_snapshot_bytes + facts.written_bytes(), facts.next_snapshot_bytes))
    return compaction_decision::wait;
  if (is_short_of_space(facts))
    return compaction_decision::cut_for_space;
  if (facts.log_entries == 0 && !facts.clear_texts_due)
    return compaction_decision::wait;
  if (facts.log_bytes > std::max(limits.hard_bytes, limits.hard_ratio * facts.last_snapshot_bytes))
    return compaction_decision::cut_for_hard_limit;
  // A cut now would force a snapshot on a member that still needs the entries before it.
  const bool someone_far_behind = facts.applied_index > facts.slowest_active_match &&
                                  facts.applied_index - facts.slowest_active_match > limits.trailing_entries;
  if (facts.snapshot_being_sent || someone_far_behind)
    return compaction_decision::wait;
  if (facts.log_entries >= std::max(limits.max_entries, facts.last_snapshot_bytes / limits.bytes_an_entry))
    return compaction_decision::cut_for_entries;
  if (facts.clear_texts_due)
    return compaction_decision::cut_for_clear_texts;
  const auto replay_cost = facts.log_bytes + facts.log_changes * limits.bytes_a_change;
  const bool above_ratio = std::min(facts.log_bytes, replay_cost / limits.ratio) > facts.last_snapshot_bytes;
  return facts.log_bytes > limits.floor_bytes && above_ratio ? compaction_decision::cut_for_size
                                                             : compaction_decision::wait;
}

} // namespace holdfast::replay
