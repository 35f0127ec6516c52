#include "actors/etcd/context.hpp"

#include "actors/audit/trail.hpp"
#include "actors/etcd/primary_parts.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
#include "actors/serving/metered_work.hpp"
#include "actors/serving/wait_for_room.hpp"
#include "crypto/random.hpp"
#include "etcd/versions.hpp"
#include "util/log_line.hpp"

#include <cstring>

namespace holdfast::etcd {

namespace {

runtime::task run_on_worker(api::work_pool& workers, const api::work_terms& terms, const std::string& user,
                            const std::function<void()>& work) {
  try {
    std::chrono::nanoseconds spent{0};
    auto run = workers.run(user, nullptr, spent, work, terms);
    co_await std::move(run);
  } catch (const msg::work_exceeded&) {
    throw status(code::resource_exhausted, "the request needs more than 2 s of CPU time: use smaller ranges");
  } catch (const msg::work_cancelled&) {
    throw status(errors::stopped);
  }
}

} // namespace

runtime::task compute_on(api::work_pool& workers, const api::work_terms& terms, const std::string& user,
                         const std::function<void()>& work) {
  if (!serving::completes_within(serving::loop_budget(), work))
    co_await run_on_worker(workers, terms, user, work);
}

runtime::task context::end_turn() {
  co_await yield();
  turn_spent_ = {};
}

runtime::task context::compute(const std::string& user, const std::function<void()>& work,
                               const rpc* reader) {
  // Thousands of reads may be ready at once. Renewals, writes and the check of this loop must not wait for them all.
  constexpr std::chrono::milliseconds longest_turn{25};
  constexpr std::chrono::microseconds costly{50};
  while (reader != nullptr && turn_spent_ >= longest_turn)
    co_await yield();
  try {
    const auto began = runtime::clock::now();
    const bool done = serving::completes_within(serving::loop_budget(), work);
    if (const auto took = runtime::clock::now() - began; took >= costly && (turn_spent_ += took) == took)
      start_task("end of turn", end_turn());
    if (done)
      co_return;
    const bool watches = reader != nullptr && reader->what->is_long();
    const api::work_terms terms{.unlimited = true,
                                .foreground = reader == nullptr || watches,
                                .abandoned = [reader] { return reader != nullptr && reader->is_over(); }};
    const primary_work queue_it = [&](primary_parts& on) {
      return run_on_worker(watches ? on.watch_workers : on.workers, terms, user, work);
    };
    const runtime::waiting_for waiting("a worker thread");
    co_await on_primary(queue_it);
  } catch (const std::bad_alloc&) {
    throw status(errors::out_of_memory);
  }
}

std::function<std::size_t()> context::lone_response_for(const std::string& user,
                                                        std::optional<share>& place) const {
  return [this, &user, &place]() -> std::size_t {
    // Building takes its size for the message, and up to twice that for the encoding.
    const auto most =
        std::min<std::size_t>(limits::lone_response, parts.tracker ? parts.tracker->spare_memory() / 4 : 0);
    if (most > msg::budgets().etcd_response && !place &&
        !place.emplace(loops->budgets.lone_response, user).resize(1)) {
      place.reset();
      status busy(errors::out_of_memory);
      busy.kind = error_kind::memory_taken;
      throw status(busy);
    }
    return most;
  };
}

boost::asio::awaitable<std::optional<share>>
context::compute_response(const rpc& call, const response_steps& steps, std::chrono::milliseconds patience) {
  std::optional<share> lone;
  std::optional<share> memory;
  const auto extend = lone_response_for(call.user(), lone);
  std::optional<std::size_t> size; // nothing: it needs the place of the lone response
  const std::function<void()> work = [&] {
    const response_extension extension(extend);
    try {
      size = steps.build();
    } catch (const status& error) {
      if (error.kind != error_kind::memory_taken)
        throw;
      size.reset();
    }
  };
  for (const auto deadline = runtime::clock::now() + patience;;) {
    co_await compute(call.user(), work, &call);
    if (lone)
      co_return lone;
    if (size && *size <= msg::budgets().etcd_uncounted)
      co_return share();
    if (!memory)
      memory.emplace(loops->budgets.responses, call.user());
    if (size && memory->resize(*size))
      co_return memory;
    steps.discard();
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - runtime::clock::now());
    if (left.count() <= 0)
      co_return std::nullopt;
    auto& awaited = size ? *memory : lone.emplace(loops->budgets.lone_response, call.user());
    const bool fits = co_await serving::wait_for_room(awaited, size.value_or(1), left);
    if (!fits)
      co_return std::nullopt;
    if (steps.prepare)
      co_await steps.prepare();
  }
}

boost::asio::awaitable<bool> context::send_read(rpc& call, const std::function<std::string()>& read,
                                                std::chrono::milliseconds patience, read_source* from) {
  std::string bytes;
  response_steps steps{[&] { return (bytes = read()).size(); },
                       [&] {
                         std::string().swap(bytes);
                         if (from != nullptr)
                           from->state.reset();
                       }};
  if (from != nullptr)
    steps.prepare = [from] { return from->renew(); };
  auto memory = co_await compute_response(call, steps, patience);
  if (memory && !bytes.empty())
    call.send(std::move(bytes), std::move(*memory));
  co_return memory.has_value();
}

call_ptr context::make_call(const rpc_ptr& client, encoding response) const {
  auto queued = std::make_shared<queued_call>();
  *queued->call.mutable_credentials() = client->credentials;
  queued->call.set_json(response == encoding::json);
  queued->call.set_member_id(role.member_id());
  queued->user = client->user();
  queued->client = client;
  return queued;
}

runtime::task context::submit(call_ptr call) {
  // The sequencer records what it commits. Only this member sees every way in which the call can fail.
  audit::pending_entry failure(audit::records_writes() && is_write(call->call.request())
                                   ? audit_entry_of(*call, false, role.routing())
                                   : audit::entry());
  try {
    const primary_work run = [&call](primary_parts& on) {
      on.queue.push(call);
      return on.queue.wait_for(call);
    };
    std::optional<runtime::waiting_for> waiting;
    if (primary == nullptr)
      waiting.emplace("its batch", "etcd", "", "", role.is_active() ? "sequencer" : "forwarder");
    co_await on_primary(run);
    if (call->result.cluster_id() != 0)
      loops->note_revision(call->result.cluster_id(), call->result.revision());
    call->require_success();
    failure.what.changes.clear();
  } catch (const status& error) {
    if (error.kind != error_kind::outcome_unknown)
      failure.what.result = audit::outcome::not_done;
    throw;
  }
}

boost::asio::awaitable<state_ptr> context::read_current(const rpc_ptr& client, key_range range) {
  // A standby applies a write before the active node does. So the active node waits for what the standby's clients may
  // know already, and the standby reads no further than the active node.
  if (!role.follows_in_pair()) {
    const primary_work wait = [](primary_parts& on) { return on.writes.await_writes(); };
    if (role.is_paired())
      co_await on_primary(wait);
    co_return co_await source.read(msg::consistency::linear);
  }
  const auto count = make_call(client, encoding::grpc);
  auto& request = *count->call.mutable_request()->mutable_range();
  request.set_key(std::string(range.key));
  request.set_range_end(std::string(range.end));
  request.set_count_only(true);
  co_await submit(count);
  const auto local =
      co_await source.reached(count->result.cluster_id(), count->result.revision(), call_patience);
  if (!local || local->keys.head.retained > count->result.revision())
    throw status(errors::overloaded);
  auto state = std::make_shared<store_state>(*local);
  state->keys.head.revision = count->result.revision();
  co_return state;
}

void context::log_if_denied(const std::string& user, const status& error) {
  const auto* denied = dynamic_cast<const denial*>(&error);
  if (const auto held = denied != nullptr ? denials.allow(user, runtime::clock::now()) : std::nullopt)
    msg::log_line("etcd_permission_denied")
        .with("user", user)
        .with("action", denied->action)
        .with("specific", denied->specific)
        .with("held_back", *held)
        .warn();
}

runtime::task yield() {
  return boost::asio::post(boost::asio::use_awaitable);
}

std::uint64_t random_number() {
  std::uint64_t out = 0;
  std::memcpy(&out, net::random_bytes(sizeof out).data(), sizeof out);
  return out;
}

} // namespace holdfast::etcd
