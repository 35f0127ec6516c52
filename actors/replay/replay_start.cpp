// Keeps clients from seeing the past while `replay` rebuilds the store after a start.
#include "actors/replay/replay_actor.hpp"

#include "store/cluster_records.hpp"

namespace holdfast::replay {

void replay_impl::begin_start(std::uint64_t committed) {
  // A node that waits for its first copy in a pair never applies the one entry that it has.
  start_.emplace(committed > 1 ? committed : 0);
  if (const auto& feed = *config_.feed; feed.caught_up && feed.told) // only the actor was restarted
    start_->confirm(*feed.told);
  else
    config_.feed->caught_up = false;
  delayed_send(this, start_progress::tick_interval, start_tick_atom::value);
}

void replay_impl::tick_start() {
  if (!start_)
    return;
  delayed_send(this, start_progress::tick_interval, start_tick_atom::value);
  if (!role_.leader.is_nil() && role_.leader != role_.self && !role_.leader_silent && !role_.disk_full)
    start_->note_source();
  else if (loaded_ && !large_ && (waiting_.empty() || out_of_memory_))
    start_->note_idle_tick();
  if (!start_->is_confirmed() && !role_.leader.is_nil() && rounds_.empty())
    begin_round();
  publish_phase();
}

void replay_impl::confirm_start(std::uint64_t index) {
  if (!start_)
    return;
  start_->confirm(index);
  publish_phase();
}

/// `end` is the largest index while the standby has not reached the end of the stream.
void replay_impl::follow_source(std::uint64_t end) {
  if (start_)
    start_->note_source();
  confirm_start(end);
}

void replay_impl::publish_phase() {
  if (!loaded_)
    return;
  if (start_) {
    start_->note_applied(store_.applied_index());
    if (active())
      start_->confirm(store_.applied_index());
    if (start_->is_complete()) {
      start_.reset();
      config_.feed->caught_up = true;
      caf::anon_send(consensus_, msg::save_atom::value); // see save_if_revoking()
      refresh_space();
    }
  }
  config_.feed->local_view->set_phase(start_ ? start_->phase() : msg::store_phase::ready);
}

// The commit index is normally saved with a delay. After a crash, a member without a quorum would then accept
// credentials that it has already refused.
void replay_impl::save_if_revoking(const std::vector<msg::change>& changes) {
  const auto may_revoke = [](const msg::change& one) {
    return one.what != msg::change::action::create &&
           (one.prefix == "users" || one.prefix == "_passwords" || one.prefix == "roles" ||
            one.prefix == "tenants" || one.prefix == msg::cluster_secrets_prefix);
  };
  if (!start_ && std::ranges::any_of(changes, may_revoke))
    caf::anon_send(consensus_, msg::save_atom::value);
}

} // namespace holdfast::replay
