#include "actors/etcd/writes/call_queue.hpp"

#include "actors/etcd/keyspace_source.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "etcd/validate.hpp"

namespace holdfast::etcd {

void queued_call::set_error(const status& error) {
  result.Clear();
  result.set_code(static_cast<std::uint32_t>(error.number));
  result.set_message(error.message);
  kind = error.kind;
  response_memory = {};
}

void queued_call::require_success() const {
  if (result.code() == 0)
    return;
  status error;
  error.number = static_cast<code>(result.code());
  error.message = result.message();
  error.kind = kind;
  throw status(error);
}

void queued_call::complete() {
  progress = stage::done;
  client.reset();
  under_way = {};
  changes.set(true);
}

bool queued_call::is_idempotent() const {
  const auto& request = call.request();
  return request.has_lease_keep_alive() || request.has_lease_time_to_live() || request.has_announce() ||
         classify(request) != request_class::sequenced;
}

void call_queue::wake(call_lane lane) {
  arrivals(lane).set(true);
  if (lane != call_lane::renewal)
    changes.set(true);
}

void call_queue::wake_all() {
  for (const auto lane : call_lanes)
    wake(lane);
}

void call_queue::push(const call_ptr& call) {
  constexpr std::size_t light_calls = 2;
  call->arrived = runtime::clock::now();
  if (!call->call.request().has_lease_keep_alive()) {
    call->under_way = take_share(under_way_, call->user, 1);
    call->lane = call->under_way.user_total() <= light_calls ? call_lane::light : call_lane::bulk;
  }
  auto& calls = line_of(call->lane).calls;
  while (!calls.empty() &&
         calls.front()->progress == queued_call::stage::done) // nobody takes them without a leader
    calls.pop();
  calls.push_back(call->user, call);
  wake(call->lane);
}

runtime::clock::time_point call_queue::deadline_of(const queued_call& call) const {
  constexpr std::chrono::seconds busy_patience{7}; // etcd's default request timeout
  return call.arrived + (role_.has_leader() && !call.obstacle ? busy_patience : call_patience);
}

void call_queue::refuse(queued_call& call) const {
  call.set_error(call.obstacle.value_or(role_.has_leader() ? errors::overloaded : errors::no_leader));
  call.call.Clear();
  call.complete();
}

runtime::task call_queue::wait_for(call_ptr call) const {
  using stage = queued_call::stage;
  const auto first_look = call->arrived + call_patience;
  const auto* local_task = call->lane == call_lane::renewal ? "lease renewals" : "sequencer";
  const runtime::waiting_for waiting(role_.has_leader() ? "its batch" : "an active member",
                                     role_.has_leader() ? "etcd" : "consensus", {}, {},
                                     role_.is_active() ? local_task : "forwarder");
  while (call->progress != stage::done) {
    const auto now = runtime::clock::now();
    const auto outcome_deadline = call->arrived + (call->is_deleting ? deletion_patience : 3 * call_patience);
    const auto deadline = now < first_look ? first_look : deadline_of(*call);
    if (call->progress == stage::queued && now >= deadline) {
      refuse(*call);
    } else if (now >= outcome_deadline) {
      throw status(errors::timed_out); // whoever runs it still writes its result
    } else {
      const auto until = now < deadline ? deadline : outcome_deadline;
      co_await call->changes.changed(call->changes.version(), until);
    }
  }
}

call_ptr call_queue::pop(call_lane lane) {
  for (auto& calls = line_of(lane).calls; !calls.empty();) {
    auto call = calls.pop();
    if (call->progress == queued_call::stage::done)
      continue;
    if (runtime::clock::now() >= deadline_of(*call) || (call->client && call->client->is_over())) {
      refuse(*call);
      continue;
    }
    call->progress = queued_call::stage::running;
    return call;
  }
  return nullptr;
}

call_ptr call_queue::pop_other() {
  auto call = pop(bulk_is_next_ ? call_lane::bulk : call_lane::light);
  if (!call)
    return pop(bulk_is_next_ ? call_lane::light : call_lane::bulk);
  bulk_is_next_ = !bulk_is_next_;
  return call;
}

runtime::clock::time_point call_queue::oldest_renewal() {
  auto oldest = runtime::clock::time_point::max();
  line_of(call_lane::renewal).calls.each_first([&oldest](const call_ptr& call) {
    oldest = std::min(oldest, call->arrived);
  });
  return oldest;
}

void call_queue::put_back(const std::vector<call_ptr>& calls, const std::optional<status>& obstacle) {
  for (auto at = calls.rbegin(); at != calls.rend(); ++at) {
    auto& call = **at;
    call.set_error(obstacle.value_or(errors::overloaded));
    call.obstacle = obstacle;
    call.progress = queued_call::stage::queued;
    call.changes.set(true);
    line_of(call.lane).calls.push_front(call.user, *at);
    wake(call.lane);
  }
}

void call_queue::postpone(const call_ptr& call) {
  call->set_error(errors::overloaded); // frees its response
  call->progress = queued_call::stage::queued;
  call->changes.set(true);
  postponed_.push_back(call);
}

void call_queue::resume() {
  std::erase_if(postponed_, [](const call_ptr& call) { return call->progress == queued_call::stage::done; });
  put_back(std::exchange(postponed_, {}));
}

void call_queue::fail_unknown(const std::vector<call_ptr>& calls) {
  std::vector<call_ptr> repeated;
  for (const auto& call : calls) {
    if (call->progress != queued_call::stage::running)
      continue;
    if (call->is_idempotent()) {
      repeated.push_back(call);
    } else {
      call->set_error(errors::timed_out);
      call->complete();
    }
  }
  put_back(repeated);
}

} // namespace holdfast::etcd
