// The server's life and background tasks. server_calls.cpp has the calls.
#include "actors/etcd/server.hpp"

#include "actors/runtime/inspection/actor_state.hpp"
#include "util/error_table.hpp"
#include "util/log_line.hpp"

#include <fmt/format.h>

namespace holdfast::etcd {

namespace {

/// True if it was not the actor's end.
bool log_task_failure(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    if (runtime::is_cancellation(error))
      return false;
    msg::log_line("etcd_task_failed").with("reason", error.what()).error();
    return true;
  }
}

void report_quota(const head_record& head) {
  const auto report = [&head](const char* event, quota_level level) {
    if (quota_level_of(head) != level)
      return msg::resolve_error(event);
    // Steps of 5 %, so that ordinary writes do not fill the log.
    const auto reason = fmt::format("etcd keys use at least {} % of their quota of {:g} MiB",
                                    head.live_bytes * 20 / head.quota * 5,
                                    static_cast<double>(head.quota) / static_cast<double>(limits::mib));
    if (msg::logged_errors().raise(
            {event, reason, "delete etcd keys, or raise --etcd-quota on every member"}))
      msg::log_line(event).with("reason", reason).warn();
  };
  report("etcd_quota_low", quota_level::low);
  report("etcd_quota_full", quota_level::full);
}

} // namespace

server::server(etcd_parts parts, std::shared_ptr<loop_set> loops, std::shared_ptr<runtime::task_scope> tasks,
               std::function<void()> on_failure)
    : tasks_(std::move(tasks)), executor_(tasks_->executor()), on_failure_(std::move(on_failure)),
      shared_(std::move(parts), std::move(loops),
              [this](runtime::label name, runtime::task work) { start_background(name, std::move(work)); }) {}

void server::open(bool is_primary) {
  start_background("watch events", watches_.follow_store());
  start_background("traces", shared_.traces.deliver(shared_.parts.node, shared_.loops->first_loop));
  if (!is_primary)
    return;
  auto& own = primary_.emplace(shared_, executor_);
  shared_.primary = &own;
  start_background("cluster role", follow_role());
  start_background("sequencer", own.writes.run());
  start_background("lease renewals", own.writes.renew_leases());
  for (const auto lane : call_lanes)
    start_background("forwarder", own.forwards.send_batches(lane));
  start_background("forwarder timeouts", own.forwards.cancel_late_batches());
  start_background("port announcement", announce());
  start_background("quota check", watch_quota());
}

void server::start_background(runtime::label name, runtime::task work) {
  runtime::spawn(executor_, std::move(work),
                 [self = shared_from_this()](const std::exception_ptr& thrown) {
                   if (thrown && log_task_failure(thrown))
                     self->on_failure_();
                 },
                 {name});
}

void server::start(const rpc_ptr& call) {
  runtime::spawn(executor_, serve(call), [self = shared_from_this(), call](const std::exception_ptr& thrown) {
    if (!thrown)
      return;
    log_task_failure(thrown);
    call->finish(call->what->handler == service::keyspace || call->what->uses_locks() ? errors::timed_out
                                                                                      : errors::stopped);
  });
}

void server::start_work(const primary_work& work, runtime::task_handler done) {
  runtime::spawn(
      executor_, run_work(work),
      [self = shared_from_this(), done = std::move(done)](const std::exception_ptr& thrown) { done(thrown); },
      {"work of another loop"});
}

runtime::task server::run_work(const primary_work& work) {
  note_role();
  co_await work(*shared_.primary);
}

runtime::task server::follow_role() {
  for (auto& changes = shared_.role.changes;;) {
    shared_.primary->queue.wake_all();
    co_await changes.changed(changes.version(), runtime::clock::time_point::max());
  }
}

/// Publishes this member's port. It does so with each new active member, which shows whether that one serves etcd.
runtime::task server::announce() {
  const auto& role = shared_.role;
  for (std::string announced_to;;) {
    const auto active = role.active_id() + role.routing().self_id;
    std::string trouble;
    if (active != announced_to && role.has_leader() && role.routing().known.size() > 1) {
      pb::Request request;
      request.mutable_announce()->set_consensus_id(role.routing().self_id);
      request.mutable_announce()->set_port(shared_.parts.port);
      const auto result = co_await run_as_system(std::move(request));
      if (result.ok())
        announced_to = active;
      else if (result.kind == error_kind::not_served)
        trouble = "the active member " + role.active_name() + " does not serve etcd, so etcd clients fail";
    }
    if (trouble.empty())
      msg::resolve_error("etcd_not_served");
    else if (msg::logged_errors().raise({"etcd_not_served", trouble, "set --etcd-port on every member"}))
      msg::log_line("etcd_not_served").with("reason", trouble).warn();
    if (!role.has_leader()) // it may return with other options
      announced_to.clear();
    co_await shared_.role.changes.changed(role.changes.version(),
                                          runtime::clock::now() + std::chrono::seconds(1));
  }
}

runtime::task server::watch_quota() {
  for (;;) {
    if (const auto state = co_await shared_.source.applied()) {
      head_ = state->keys.head;
      report_quota(head_);
      shared_.loops->history.trim(head_);
    }
    co_await runtime::sleep_for(std::chrono::seconds(1));
  }
}

boost::asio::awaitable<status> server::run_as_system(pb::Request request) {
  try {
    if (const auto state = co_await shared_.source.applied())
      state->require_format();
    const auto queued = std::make_shared<queued_call>();
    *queued->call.mutable_request() = std::move(request);
    queued->call.mutable_credentials()->set_system(true);
    shared_.primary->queue.push(queued);
    co_await shared_.primary->queue.wait_for(queued);
    queued->require_success();
  } catch (const status& error) {
    co_return error;
  }
  status success;
  co_return success;
}

void server::describe_state(runtime::actor_state& out) const {
  if (!shared_.role.has_leader())
    out.waits_for({"an active member", "consensus"}, runtime::actor_state::routine);
  const auto& used = shared_.loops->budgets;
  out.add("role", "{}", serving::name_of(shared_.parts.node.role()));
  if (!primary_)
    return;
  out.add("keys", "revision {}, compacted {}, {} of {} bytes", head_.revision, head_.compacted,
          head_.live_bytes, head_.quota);
  out.add("clients", "{} calls, {} watches, {} renewal streams", used.calls.bytes() + used.long_calls.bytes(),
          used.watches.bytes(), used.renewal_calls.bytes());
  out.add("buffers", "{} bytes of requests, {} of unread responses", used.requests.bytes(),
          used.responses.bytes());
}

} // namespace holdfast::etcd
