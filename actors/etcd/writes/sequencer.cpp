#include "actors/etcd/writes/sequencer.hpp"

#include "actors/audit/trail.hpp"
#include "actors/etcd/call_records.hpp"
#include "actors/etcd/plantable.hpp"
#include "actors/etcd/space_share.hpp"
#include "etcd/execute.hpp"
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
    if (!shared_.role.is_active()) {
      maintenance_.reset();
      co_await queue_.changes.changed(seen, runtime::clock::time_point::max());
      continue;
    }
    auto state = co_await shared_.source.applied();
    auto result = outcome::idle;
    if (state)
      result = co_await step(state);
    state = nullptr;
    if (result == outcome::committed) {
      co_await yield(); // the responses leave, and more calls arrive
    } else if (result == outcome::failed) {
      co_await runtime::sleep_for(retry_pause);
    } else {
      const auto now = runtime::clock::now();
      const auto due = maintenance_ ? maintenance_->timers.next() : now + idle_interval;
      co_await queue_.changes.changed(seen, std::clamp(due, now + retry_pause, now + idle_interval));
    }
  }
}

awaitable<sequencer::outcome> sequencer::step(state_ptr state) {
  auto result = outcome::idle;
  std::vector<call_ptr> batch;
  try {
    if (owns(*state))
      result = co_await run_batch(state, batch);
    else if (!state->marks.needs_upgrade)
      result = co_await take_over(state);
  } catch (const std::bad_alloc&) {
    maintenance_.reset(); // the timers may be incomplete
    writing_.set(false);
    queue_.fail_unknown(batch);
    msg::log_line("etcd_batch_failed").with("reason", "out of memory").warn();
    result = outcome::failed;
  }
  renewals_.end_batch();
  co_return result;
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

runtime::task sequencer::await_write() {
  if (!writing_.get())
    co_return;
  const auto seen = writing_.version();
  co_await writing_.changed(seen, runtime::clock::now() + call_patience);
  if (writing_.version() == seen)
    throw status(errors::timed_out);
}

bool sequencer::owns(const store_state& state) const {
  const auto& head = state.keys.head;
  return maintenance_ && head.cluster_id == cluster_id_ && head.term == term_ &&
         head.line == state.marks.line;
}

awaitable<msg::write_result> sequencer::commit(const keyspace& keys) {
  if (keys.has_changes()) {
    auto tx = std::make_shared<msg::transaction>(keys.to_transaction());
    tx->principal = "etcd";
    tx->time = {msg::wall_ms()};
    const msg::transaction_ptr proposal = std::move(tx);
    writing_.set(true);
    auto written = co_await shared_.parts.store->write(proposal);
    writing_.set(false);
    co_return written;
  }
  const auto current = co_await shared_.source.confirmed(runtime::clock::now() + call_patience);
  msg::write_result result;
  const bool unchanged = current && keys.is_current_in(current->keys.view());
  result.status = unchanged ? msg::write_status::applied : msg::write_status::conflict;
  co_return result;
}

awaitable<sequencer::outcome> sequencer::take_over(state_ptr state) {
  maintenance_.reset();
  auto keys = state->keys;
  keys.deletions_only = shared_.role.routing().disk_full;
  etcd::take_over(keys.head, state->marks, random_number(), msg::wall_ms() * 1000);
  keys.head.quota = shared_.parts.quota;
  const auto written = co_await commit(keys);
  if (written.status != msg::write_status::applied)
    co_return outcome::failed;
  cluster_id_ = keys.head.cluster_id;
  term_ = keys.head.term;
  maintenance_.emplace(keyspace_options{shared_.parts.quota, shared_.parts.history});
  const std::function<void()> start = [&] {
    start_inherited_leases(maintenance_->timers, keys, runtime::clock::now());
  };
  co_await compute_on(batch_worker_, urgent_work, sequencer_name, start);
  co_return outcome::committed;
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
    call.result.Clear();
    const std::function<void()> work = [&] {
      keys.roll_back(before);
      const auto response = execute(keys, request, from);
      if (audit::records_writes())
        call.audited = audited_changes(request, *response);
      call.result.set_response(encode(*response, call.call.json() ? encoding::json : encoding::grpc,
                                      request.has_lease_keep_alive()));
    };
    co_await compute_on(worker, urgent_work, sequencer_name, work);
    call.response_memory = shared_.budgets->reserve_response(who->name(), call.result.response().size());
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
  auto keys = state->keys;
  if (is_ahead_of_clock(keys.head.revision, msg::wall_ms() * 1000))
    co_return outcome::failed;
  keys.deletions_only = shared_.role.routing().disk_full;
  keys.room = limits_for(keys, shared_.parts.tracker);
  const auto now = runtime::clock::now();
  renewals_.begin_batch(maintenance_->timers, state->keys, expiry_horizon(now));
  const auto before = keys.save();
  const std::function<void()> maintain = [&] {
    keys.roll_back(before);
    maintenance_->run(keys, now);
  };
  co_await compute_on(batch_worker_, urgent_work, sequencer_name, maintain);
  const auto until = runtime::clock::now() + evaluation_time;
  for (call_ptr call; batch.size() < calls_per_batch && !keys.batch_is_full() && !awaits_compaction(keys) &&
                      (call = queue_.pop_other());) {
    batch.push_back(call);
    renewals_.apply(maintenance_->timers, state->keys); // it may ask for the time that is left
    co_await evaluate(*state, keys, *call, maintenance_->timers, batch_worker_);
    const auto evaluated = runtime::clock::now();
    call->planned_ns = evaluated.time_since_epoch().count();
    if (evaluated >= until)
      break;
  }
  if (batch.empty() && !keys.has_changes())
    co_return outcome::idle;
  renewals_.note_proposal(keys, state->keys);
  const auto written = co_await commit(keys);
  if (written.status == msg::write_status::applied) {
    maintenance_->timers.follow(keys, runtime::clock::now());
    for (const auto& call : batch) {
      call->result.set_index(call->changed_keys ? written.index : 0);
      if (call->changed_keys && !call->audited.empty())
        audit::record(audit_entry_of(*call, true));
      trace_call(shared_.parts.node, *call, false);
      call->complete();
    }
    co_return outcome::committed;
  }
  if (written.status == msg::write_status::unknown) {
    maintenance_.reset(); // the timers may have missed a grant
    queue_.fail_unknown(batch);
  } else if (written.status == msg::write_status::conflict || !shared_.role.is_active()) {
    queue_.put_back(batch, errors::no_leader);
  } else {
    queue_.put_back(batch, status(code::unavailable, "the request was not done: " + written.reason));
  }
  co_return outcome::failed;
}

} // namespace holdfast::etcd
