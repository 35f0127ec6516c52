#include "actors/etcd/writes/sequencer.hpp"

#include "actors/audit/trail.hpp"
#include "actors/etcd/call_records.hpp"
#include "actors/etcd/plantable.hpp"
#include "actors/etcd/space_share.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
#include "etcd/deletion.hpp"
#include "etcd/execute.hpp"
#include "store/cluster_records.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::etcd {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::size_t renewals_per_batch = 1024;
constexpr std::size_t calls_per_batch = 2048;
constexpr auto evaluation_time = 2ms; ///< of the loop, for one batch
constexpr auto retry_pause = 20ms;
constexpr auto idle_interval = 500ms;

const std::string sequencer_name = "etcd/sequencer";

std::int64_t renewed_lease(const queued_call& call) {
  return call.call.request().lease_keep_alive().id();
}

/// 0 if it does not exist.
std::int64_t ttl_in(const store_state& state, std::int64_t lease) {
  return find_lease(state.keys, lease).value_or(lease_record()).ttl_s;
}

} // namespace

runtime::task sequencer::run() {
  for (;;) {
    const auto seen = queue_.changes.version();
    retire_batches();
    const auto now = runtime::clock::now();
    const auto ready_at = draining_ && pipeline_.size() > 0 ? time_point::max() : pipeline_.ready_at();
    if (!shared_.role.is_active()) {
      maintenance_.reset();
      queue_.resume(); // for the forwarder
      co_await queue_.changes.changed(seen, time_point::max());
    } else if (now < ready_at && queue_.empty(call_lane::light) && queue_.empty(call_lane::bulk)) {
      co_await queue_.changes.changed(seen, now + idle_interval);
    } else if (now < ready_at) {
      co_await pipeline_.ends.changed(pipeline_.ends.version(), std::min(ready_at, now + idle_interval));
    } else if (std::exchange(draining_, false)) {
      co_await runtime::sleep_for(retry_pause);
      continue;
    } else {
      const auto result = co_await step();
      draining_ = result == outcome::failed;
      const auto due = maintenance_ ? maintenance_->timers.next() : now + idle_interval;
      if (result == outcome::idle)
        co_await queue_.changes.changed(seen, std::clamp(due, now + retry_pause, now + idle_interval));
    }
    co_await yield(); // the responses leave, and more calls arrive
  }
}

void sequencer::retire_batches() {
  while (const auto ended = pipeline_.pop_ended()) {
    const auto result = ended->outcome.get();
    renewals_.end_batch();
    draining_ = draining_ || result != msg::write_status::applied;
    if (result == msg::write_status::unknown)
      maintenance_.reset(); // the timers may have missed a grant
    if (result != msg::write_status::applied || !maintenance_)
      continue;
    last_index_ = std::max(last_index_, ended->index);
    for (const auto id : ended->granted_leases)
      maintenance_->timers.note_grant(id);
    maintenance_->timers.follow(*ended->keys, runtime::clock::now());
  }
}

awaitable<sequencer::outcome> sequencer::step() {
  auto state = co_await shared_.source.applied();
  if (state && state->keys.view().applied_index() < last_index_) { // the store has been restarted or replaced
    state = co_await shared_.source.confirmed(runtime::clock::now() + call_patience);
    last_index_ = state ? state->keys.view().applied_index() : last_index_;
  }
  if (!state || state->marks.needs_upgrade)
    co_return outcome::idle;
  auto result = outcome::failed;
  std::vector<call_ptr> batch;
  try {
    if (owns(*state))
      result = co_await run_batch(state, batch);
    else if (pipeline_.size() == 0)
      result = co_await take_over(state);
  } catch (const std::bad_alloc&) {
    maintenance_.reset(); // the timers may be incomplete
    queue_.fail_unknown(batch);
    msg::log_line("etcd_batch_failed").with("reason", "out of memory").warn();
  }
  renewals_.keep_batches(pipeline_.size());
  co_return result;
}

/// A pair has no format gate.
bool sequencer::allows_large(const store_state& state) const {
  const auto& tracker = shared_.parts.tracker;
  bool allows = state.marks.allows_large;
  if (allows && tracker && !shared_.role.routing().clustered)
    state.keys.view().scan(
        msg::cluster_prefix, msg::standby_keys, [&](std::string_view key, const msg::object_ref&) {
          if (!key.starts_with(msg::standby_keys))
            return false;
          allows = !tracker->is_outdated(std::string(key.substr(msg::standby_keys.size())));
          return allows;
        });
  return allows;
}

runtime::task sequencer::renew_leases() {
  for (auto& arrivals = queue_.arrivals(call_lane::renewal);;) {
    if (!shared_.role.is_active() || queue_.empty(call_lane::renewal)) {
      co_await arrivals.changed(arrivals.version(), time_point::max());
      continue;
    }
    const auto state = co_await shared_.source.applied();
    std::vector<call_ptr> taken;
    bool confirmed = false;
    if (state && owns(*state))
      confirmed = co_await renew_some(*state, taken);
    queue_.put_back(taken);
    if (confirmed)
      co_await yield();
    else
      co_await runtime::sleep_for(retry_pause);
  }
}

/// Leaves those in `taken` that need another attempt. False if this member's term could not be confirmed.
awaitable<bool> sequencer::renew_some(const store_state& state, std::vector<call_ptr>& taken) {
  auto keys = state.keys;
  lease_timers unused; // the real ones belong to the batch
  const auto until = runtime::clock::now() + evaluation_time;
  for (call_ptr call; taken.size() < renewals_per_batch && (call = queue_.pop(call_lane::renewal));) {
    judged_renewal_ = call->arrived;
    co_await evaluate(state, keys, *call, unused, renewal_worker_);
    judged_renewal_ = time_point::max();
    const auto now = runtime::clock::now();
    if (call->result.code() != 0 || renewals_.note(renewed_lease(*call), now)) {
      taken.push_back(call);
    } else {
      call->lane = call_lane::light;
      queue_.put_back({call});
    }
    if (now >= until)
      break;
  }
  const auto current = co_await shared_.source.confirmed(runtime::clock::now() + call_patience);
  if (!current || !owns(*current) || !owns(state))
    co_return false;
  std::erase_if(taken, [&](const call_ptr& call) {
    const auto lease = renewed_lease(*call);
    const bool holds = ttl_in(*current, lease) == ttl_in(state, lease) &&
                       (call->result.code() == 0 || current->accounts == state.accounts);
    if (holds)
      call->complete();
    return holds;
  });
  co_return true;
}

/// A renewal that has arrived in time keeps its lease, however long it waits for its turn.
time_point sequencer::expiry_horizon(time_point now) {
  const auto horizon = std::min(stalls_.advance(now), judged_renewal_);
  return maintenance_->timers.next() > horizon ? horizon : std::min(horizon, queue_.oldest_renewal());
}

bool sequencer::owns(const store_state& state) const {
  const auto& head = state.keys.head;
  return maintenance_ && head.cluster_id == cluster_id_ && head.term == term_ &&
         head.line == state.marks.line;
}

awaitable<sequencer::outcome> sequencer::take_over(state_ptr state) {
  maintenance_.reset();
  auto keys = state->keys;
  keys.deletions_only = shared_.role.routing().disk_full;
  // A backup may end within a deletion, and a later revision would show a part of it.
  const bool deletes = !is_servable(keys.head, state->marks) && continue_deletion(keys);
  if (deletes)
    ++keys.head.term;
  else
    etcd::take_over(keys.head, state->marks, random_number(), msg::wall_ms() * 1000);
  keys.head.quota = shared_.parts.quota;
  const auto proposal = transaction_of(keys);
  const auto written = co_await shared_.parts.store->write(proposal);
  if (written.status != msg::write_status::applied)
    co_return outcome::failed;
  if (deletes)
    co_return outcome::advanced;
  last_index_ = written.index;
  cluster_id_ = keys.head.cluster_id;
  term_ = keys.head.term;
  maintenance_.emplace(keyspace_options{shared_.parts.quota, shared_.parts.history});
  const std::function<void()> start = [&] {
    start_inherited_leases(maintenance_->timers, keys, runtime::clock::now());
  };
  co_await compute_on(batch_worker_, urgent_work, sequencer_name, start);
  co_return outcome::advanced;
}

runtime::task sequencer::evaluate(const store_state& state, keyspace& keys, queued_call& call,
                                  lease_timers& timers, api::work_pool& worker) {
  const auto before = keys.save();
  account_ptr who;
  try {
    who = shared_.accounts.identify(state, call.call.credentials());
    const lease_clock clock{timers, runtime::clock::now(), random_number};
    const caller from{*who, call.call.member_id(), &clock, &reserve_, who->name()};
    const auto& request = call.call.request();
    keys.origin.user = who->name();
    keys.origin.client = call.client_address();
    keys.origin.via = member_of_entry(call, shared_.role.routing());
    keys.origin.at_ms = request.has_import_step() ? 0 : msg::wall_ms();
    call.result.Clear();
    std::optional<share> lone;
    const auto extend = shared_.lone_response_for(who->name(), lone);
    const std::function<void()> work = [&] {
      const response_extension extension(extend);
      keys.roll_back(before);
      const auto response = execute(keys, request, from);
      if (audit::records_writes())
        call.audited = audited_changes(request, *response);
      call.result.set_response(encode(*response, call.call.json() ? encoding::json : encoding::grpc,
                                      request.has_lease_keep_alive()));
    };
    co_await compute_on(worker, urgent_work, sequencer_name, work);
    call.response_memory =
        lone ? std::move(*lone)
             : shared_.loops->budgets.reserve_response(who->name(), call.result.response().size());
  } catch (const status& error) {
    keys.roll_back(before);
    call.set_error(error);
    if (who)
      shared_.log_if_denied(who->name(), error);
  } catch (const std::bad_alloc&) {
    keys.roll_back(before);
    call.set_error(errors::out_of_memory);
  }
  call.changed_keys = keys.save().steps != before.steps || keys.head != before.head;
  call.result.set_cluster_id(keys.head.cluster_id);
  call.result.set_revision(keys.head.revision);
}

awaitable<sequencer::outcome> sequencer::run_batch(state_ptr state, std::vector<call_ptr>& batch) {
  auto keys = pipeline_.keys_after(*state);
  if (is_ahead_of_clock(keys.head.revision, msg::wall_ms() * 1000))
    co_return outcome::failed;
  keys.deletions_only = shared_.role.routing().disk_full;
  keys.allows_large = allows_large(*state);
  keys.room = limits_for(state->keys, shared_.parts.tracker);
  const auto now = runtime::clock::now();
  renewals_.begin_batch(maintenance_->timers, state->keys, expiry_horizon(now));
  const auto before = keys.save();
  const std::function<void()> maintain = [&] {
    keys.roll_back(before);
    maintenance_->run(keys, now);
  };
  co_await compute_on(batch_worker_, urgent_work, sequencer_name, maintain);
  const auto until = runtime::clock::now() + evaluation_time;
  const bool takes_calls = !is_deleting(keys);
  if (!awaits_compaction(keys)) {
    throttle_ = {};
    queue_.resume();
  }
  for (call_ptr call; takes_calls && batch.size() < calls_per_batch && !keys.batch_is_full() &&
                      (call = queue_.pop_other());) {
    batch.push_back(call);
    renewals_.apply(maintenance_->timers, state->keys); // it may ask for the time that is left
    const auto without = keys.save();
    const bool is_throttled = awaits_compaction(keys);
    co_await evaluate(*state, keys, *call, maintenance_->timers, batch_worker_);
    if (is_throttled && !throttle_.admits(call->user, without.head, keys)) {
      keys.roll_back(without);
      batch.pop_back();
      queue_.postpone(call);
    }
    const auto evaluated = runtime::clock::now();
    call->planned_ns = evaluated.time_since_epoch().count();
    if (evaluated >= until)
      break;
  }
  if (batch.empty() && !keys.has_changes())
    co_return takes_calls && !(queue_.empty(call_lane::light) && queue_.empty(call_lane::bulk))
        ? outcome::advanced
        : outcome::idle;
  renewals_.note_proposal(keys, state->keys);
  auto granted = maintenance_->timers.take_grants();
  renewals_.note_grants(granted);
  pipeline_.submit(std::move(keys), batch, std::move(granted));
  co_return outcome::advanced;
}

} // namespace holdfast::etcd
