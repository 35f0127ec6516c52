// Keeps the store within memory and the log within its disk (store/space/policy.hpp).
#include "actors/replay/replay_actor.hpp"

#include "actors/runtime/shared/space_tracker.hpp"
#include "store/space/admission.hpp"

namespace holdfast::replay {

void replay_impl::tick_space() {
  constexpr std::uint64_t idle_bytes = 16'384;
  constexpr std::uint64_t ticks_until_idle = 10;
  if (!config_.tracker)
    return;
  delayed_send(this, std::chrono::milliseconds(500), space_tick_atom::value);
  const auto logged =
      space::saturating_sub(facts_.log_bytes, std::exchange(logged_at_tick_, facts_.log_bytes));
  idle_ticks_ = logged < idle_bytes ? idle_ticks_ + 1 : 0;
  facts_.idle = idle_ticks_ >= ticks_until_idle;
  refresh_space();
}

void replay_impl::refresh_space() {
  if (!config_.tracker || !loaded_ || dead_)
    return;
  config_.tracker->set_store(*store_.snapshot(), !start_);
  measured_at_ = store_.state().bytes_added;
  // A leader accepts only deletions long before, and must apply them.
  const bool stops = space::is_out_of_memory(config_.tracker->own()) && role_.role != raft::role::leader;
  if (std::exchange(out_of_memory_, stops) && !stops)
    send(this, next_batch_atom::value);
  facts_.wal_bytes = config_.tracker->wal_bytes();
  consider_cut();
  release_delayed();
}

// Renewals and most deletions are small, and never wait.
bool replay_impl::log_has_room_for(std::uint64_t bytes) {
  constexpr std::uint64_t small_entry = 4096;
  for (; charges_.size() > proposed_.size() + committed_.size(); charges_.pop_front()) {
    in_flight_.log -= charges_.front().log;
    in_flight_.memory -= charges_.front().memory;
  }
  if (bytes <= small_entry)
    return true;
  if (!facts_.cut_pending)
    return in_flight_.log <= facts_.allowance();
  // Until the cut is applied, the counters describe the log before it.
  return in_flight_.log + (cut_context_ != 0 ? 0 : facts_.written_bytes()) <= facts_.allowance();
}

void replay_impl::release_delayed() {
  while (!delayed_.empty() &&
         (clock().now() >= delayed_.front().until || log_has_room_for(space::unlimited))) {
    const auto next = std::move(delayed_.front());
    delayed_.pop_front();
    submit(next.transaction, next.promise, false);
  }
}

std::string replay_impl::admit(const msg::transaction& transaction, std::uint64_t bytes) {
  const auto& state = store_.state();
  charge added{bytes, bytes};
  // No rule applies below half of the limit, so most writes need no lookup.
  if (state.memory + state.terms.memory + in_flight_.memory + bytes > space::data_limit(facts_.room) / 2) {
    const auto data = config_.tracker->footprint_in(*store_.snapshot()).data + in_flight_.memory;
    if (auto why = space::refusal_of(transaction, state, data, config_.tracker->limit()); !why.empty())
      return why;
    added.memory = space::net_growth(transaction, state);
  }
  charges_.push_back(added);
  in_flight_.log += added.log;
  in_flight_.memory += added.memory;
  return {};
}

} // namespace holdfast::replay
