#include "actors/etcd/call_queue.hpp"

#include "actors/etcd/keyspace_source.hpp"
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
  changes.set(true);
}

bool queued_call::is_idempotent() const {
  const auto& request = call.request();
  return request.has_lease_keep_alive() || request.has_lease_time_to_live() || request.has_announce() ||
         classify(request) != request_class::sequenced;
}

std::deque<call_ptr>& call_queue::line_of(const queued_call& call) {
  return call.call.request().has_lease_keep_alive() ? renewals_ : others_;
}

void call_queue::push(const call_ptr& call) {
  call->deadline = runtime::clock::now() + call_patience;
  auto& line = line_of(*call);
  while (!line.empty() &&
         line.front()->progress == queued_call::stage::done) // nobody takes them without a leader
    line.pop_front();
  line.push_back(call);
  changes.set(true);
}

runtime::task call_queue::wait_for(call_ptr call) {
  using stage = queued_call::stage;
  const auto outcome_deadline = call->deadline + 2 * call_patience;
  while (call->progress != stage::done) {
    const auto now = runtime::clock::now();
    if (call->progress == stage::queued && now >= call->deadline) {
      call->set_error(call->obstacle);
      call->call.Clear();
      call->complete();
    } else if (now >= outcome_deadline) {
      throw status(errors::timed_out); // whoever runs it still writes its result
    } else {
      const auto until = now < call->deadline ? call->deadline : outcome_deadline;
      co_await call->changes.changed(call->changes.version(), until);
    }
  }
}

call_ptr call_queue::pop(std::deque<call_ptr>& from) {
  while (!from.empty()) {
    auto call = std::move(from.front());
    from.pop_front();
    if (call->progress == queued_call::stage::done)
      continue;
    if (runtime::clock::now() >= call->deadline || (call->client && call->client->is_over())) {
      call->set_error(call->obstacle);
      call->complete();
      continue;
    }
    call->progress = queued_call::stage::running;
    return call;
  }
  return nullptr;
}

void call_queue::put_back(const std::vector<call_ptr>& calls, const status& obstacle) {
  for (auto at = calls.rbegin(); at != calls.rend(); ++at) {
    auto& call = **at;
    call.set_error(obstacle);
    call.obstacle = obstacle;
    call.progress = queued_call::stage::queued;
    call.changes.set(true);
    line_of(call).push_front(*at);
  }
  changes.set(true);
}

void call_queue::fail_unknown(const std::vector<call_ptr>& calls) {
  std::vector<call_ptr> repeated;
  for (const auto& call : calls) {
    if (call->is_idempotent()) {
      repeated.push_back(call);
    } else {
      call->set_error(errors::timed_out);
      call->complete();
    }
  }
  put_back(repeated, errors::no_leader);
}

} // namespace holdfast::etcd
