// The part of the consensus actor that compares this member's memory and disk with the others' (store/space/recovery.hpp).
#include "actors/consensus/consensus_actor.hpp"

#include "actors/runtime/shared/space_tracker.hpp"
#include "util/log_line.hpp"

namespace holdfast::consensus {

void consensus_impl::compare_capacities() {
  if (!config_.tracker)
    return;
  std::vector<space::heard_member> others;
  for (const auto& member : core_->members().members) {
    if (member.id == core_->self())
      continue;
    auto& heard = others.emplace_back(space::heard_member{to_string(member.id), member.voter});
    if (const auto* digest = digests_.of(member.id, now()))
      heard = {heard.id,         member.voter,  true, digest->duties().has(msg::duty::store_writes),
               digest->capacity, digest->stored};
  }
  config_.tracker->set_members(core_->members().is_voter(core_->self()), std::move(others));
  space_ = config_.tracker->own();
  own_.capacity = space_.has;
  own_.stored = config_.tracker->stored();
  // Its own last entry is part of the request, because a snapshot that its log already covers would not be sent.
  const bool waits =
      (disk_full_ || suspended_ || space_.snapshot_declined) && !space_.is_too_small() && !core_->is_leader();
  own_.wants_snapshot_after = waits ? std::max(space_.too_small_at, core_->status().last.value) : 0;
}

void consensus_impl::limit_replication() {
  const bool suspends = space::suspends_replication(space_) && !core_->is_leader();
  if (std::exchange(suspended_, suspends) != suspends) {
    msg::log_line(suspends ? "replication_suspended" : "replication_resumed")
        .with("stored", space_.stored)
        .warn();
    tell_role();
  }
  if (const bool stopped = disk_full_ || suspended_; std::exchange(takes_no_entries_, stopped) != stopped)
    step(raft::ev::disk_full{stopped});
}

std::string consensus_impl::shortage() const {
  if (space_.is_too_small())
    return "it " + space::describe_shortage(space_.has, space_.needed);
  return suspended_ ? "it waits for a new snapshot to replace its log" : "";
}

bool consensus_impl::is_too_small(const msg::member_digest& digest) const {
  return !space::holds(space::known_or(digest.capacity, {space::unlimited, space::unlimited}), space_.needed);
}

std::uint64_t consensus_impl::wanted_snapshot() const {
  std::uint64_t out = 0;
  for (const auto& peer : core_->peers()) {
    // No cut can help a member whose log is longer than this one.
    if (const auto* digest = digests_.of(peer.id, now()))
      out = std::max(out, digest->wants_snapshot_after <= core_->status().commit.value
                              ? digest->wants_snapshot_after
                              : 0);
  }
  return out;
}

/// Writes must stop before they use up the reserves that a majority needs for deletions.
bool consensus_impl::lacks_space_for_writes() const {
  std::size_t voters = 0;
  std::size_t low = 0;
  std::size_t silent = 0;
  for (const auto& member : core_->members().members) {
    if (!member.voter)
      continue;
    ++voters;
    if (const auto* digest = digests_.of(member.id, now()))
      low += digest->low_space ? 1 : 0;
    else if (member.id != core_->self())
      ++silent;
  }
  return core_->is_leader() && (own_.low_space || (low > 0 && (low + silent) * 2 >= voters));
}

} // namespace holdfast::consensus
