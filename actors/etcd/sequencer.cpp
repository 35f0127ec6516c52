#include "actors/etcd/sequencer.hpp"

#include "actors/etcd/plantable.hpp"
#include "actors/etcd/space_share.hpp"
#include "etcd/execute.hpp"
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

/// Its work does not wait for the turn of any user.
const std::string sequencer_name = "etcd/sequencer";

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
    if (state && owns(*state))
      result = co_await run_batch(std::move(state));
    else if (state && !state->marks.needs_upgrade)
      result = co_await take_over(std::move(state));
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
  co_await shared_.compute(sequencer_name, start);
  co_return outcome::committed;
}

runtime::task sequencer::evaluate(const store_state& state, keyspace& keys, queued_call& call) {
  const auto before = keys.save();
  account_ptr who;
  try {
    who = shared_.accounts.identify(state, call.call.credentials());
    const lease_clock clock{maintenance_->timers, runtime::clock::now(), random_number};
    const caller from{*who, call.call.member_id(), &clock};
    const auto& request = call.call.request();
    call.result.Clear();
    const std::function<void()> work = [&] {
      keys.roll_back(before);
      call.result.set_response(encode(*execute(keys, request, from),
                                      call.call.json() ? encoding::json : encoding::grpc,
                                      request.has_lease_keep_alive()));
    };
    co_await shared_.compute(sequencer_name, work);
    call.response_memory = shared_.budgets->reserve_response(who->name(), call.result.response().size());
  } catch (const status& error) {
    keys.roll_back(before);
    call.set_error(error);
    if (who)
      shared_.log_if_denied(who->name(), error);
  }
  call.result.set_cluster_id(keys.head.cluster_id);
  call.result.set_revision(keys.head.revision);
}

awaitable<sequencer::outcome> sequencer::run_batch(state_ptr state) {
  auto keys = state->keys;
  keys.deletions_only = shared_.role.routing().disk_full;
  keys.room = limits_for(keys, shared_.parts.tracker);
  std::vector<call_ptr> batch;
  for (call_ptr call; batch.size() < renewals_per_batch && (call = queue_.pop_renewal());) {
    batch.push_back(call);
    co_await evaluate(*state, keys, *call);
  }
  const auto now = runtime::clock::now();
  const auto before = keys.save();
  const std::function<void()> maintain = [&] {
    keys.roll_back(before);
    maintenance_->run(keys, now);
  };
  co_await shared_.compute(sequencer_name, maintain);
  const auto until = runtime::clock::now() + evaluation_time;
  for (call_ptr call; batch.size() < calls_per_batch && !keys.batch_is_full() && !awaits_compaction(keys) &&
                      (call = queue_.pop_other());) {
    batch.push_back(call);
    co_await evaluate(*state, keys, *call);
    if (runtime::clock::now() >= until)
      break;
  }
  if (batch.empty() && !keys.has_changes())
    co_return outcome::idle;
  const auto written = co_await commit(keys);
  if (written.status == msg::write_status::applied) {
    maintenance_->timers.follow(keys, runtime::clock::now());
    for (const auto& call : batch)
      call->complete();
    co_return outcome::committed;
  }
  if (written.status == msg::write_status::unknown) {
    maintenance_.reset(); // the timers may have missed a grant
    queue_.fail_unknown(batch);
  } else if (written.status == msg::write_status::conflict || !shared_.role.is_active()) {
    queue_.put_back(batch, errors::no_leader);
  } else {
    queue_.put_back(batch, {code::unavailable, "the request was not done: " + written.reason});
  }
  co_return outcome::failed;
}

} // namespace holdfast::etcd
