// How the server answers each kind of call.
#include "actors/etcd/server.hpp"

#include "actors/audit/trail.hpp"
#include "actors/etcd/call_records.hpp"
#include "actors/etcd/member_info.hpp"
#include "actors/etcd/plantable.hpp"
#include "actors/etcd/services/locks.hpp"
#include "actors/etcd/services/probes.hpp"
#include "actors/etcd/services/ranges.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "actors/serving/port_metrics.hpp"
#include "etcd/execute.hpp"

#include <fmt/format.h>

namespace holdfast::etcd {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

/// For an account that has just been created or changed to reach this member.
constexpr auto account_delay = 1s;
constexpr std::size_t renewals_at_once = 256;

void send_message(rpc& call, const google::protobuf::Message& message) {
  call.send(encode(message, call.headers.how, false));
}

void send_result(rpc& call, queued_call& queued) {
  call.send(std::move(*queued.result.mutable_response()), std::move(queued.response_memory));
}

} // namespace

runtime::task server::serve(rpc_ptr call) {
  runtime::name_task(call->what->task_name(), call->origin->peer);
  note_role(); // the call may have overtaken the notice of a change
  status result;
  account_ptr who;
  try {
    if (!call->what->is_probe() &&
        shared_.parts.node.decide(serving::need::local_data) != serving::decision::serve)
      co_await await_service(*call);
    if (call->headers.requires_leader && shared_.role.has_lost_leader())
      throw status(errors::no_leader);
    if (call->what->needs_login())
      who = co_await log_in(*call);
    if (who)
      runtime::set_task_user(who->name());
    call->admit(shared_.loops->budgets, who ? who->name() : std::string());
    const auto handler = call->what->handler;
    if (handler == service::keyspace || handler == service::range_stream)
      co_await serve_keyspace(call);
    else if (handler == service::keep_alive)
      co_await serve_keep_alive(call);
    else if (handler == service::watch)
      co_await watches_.serve(call, who);
    else if (call->what->uses_locks())
      co_await serve_lock_call(shared_, watches_, call);
    else if (handler == service::authenticate)
      co_await serve_login(*call);
    else if (handler == service::version)
      call->send(
          fmt::format(R"({{"etcdserver":"{0}","etcdcluster":"{0}","storage":"{0}"}})", reported_version));
    else if (call->what->is_probe())
      co_await serve_probe(shared_, *call);
    else
      co_await serve_information(*call);
  } catch (const status& error) {
    result = error;
    if (who)
      shared_.log_if_denied(who->name(), error);
  }
  call->finish(result);
}

/// Every call needs this member's copy, at least for its accounts.
runtime::task server::await_service(rpc& call) {
  try {
    call.admit(shared_.loops->budgets, {});
    co_await shared_.parts.node.await_decision(serving::need::local_data);
  } catch (const status&) { // too many are waiting; the error below names the cause
  }
  shared_.role.require_service();
}

awaitable<account_ptr> server::log_in(rpc& call) {
  auto state = co_await shared_.source.applied();
  status refusal = errors::no_leader;
  if (state) {
    state->require_format();
    try {
      co_return shared_.accounts.identify(*state, call.credentials);
    } catch (const status& error) {
      refusal = error;
    }
  }
  call.admit(shared_.loops->budgets, {});
  state = co_await shared_.source.confirmed(runtime::clock::now() + account_delay);
  // Clients log in again after an invalid token, but give up after a denial. A standby can never confirm one.
  if (!state && refusal.number == code::permission_denied && !shared_.role.follows_in_pair())
    refusal.number = code::unavailable;
  if (!state)
    throw status(refusal);
  co_return shared_.accounts.identify(*state, call.credentials);
}

awaitable<call_ptr> server::parse(const rpc_ptr& call, msg::shared_text bytes) {
  auto queued = shared_.make_call(call, call->headers.how);
  auto& request = *queued->call.mutable_request();
  auto& target = *pb::Request::GetReflection()->MutableMessage(
      &request, pb::Request::descriptor()->FindFieldByNumber(call->what->request_field));
  const auto how = call->headers.how;
  const std::function<void()> work = [&] {
    decode(bytes.substr(), how, target);
    validate(request);
  };
  co_await shared_.compute(call->user(), work);
  co_return queued;
}

runtime::task server::serve_keyspace(const rpc_ptr& call) {
  auto bytes = co_await call->sole_message();
  const auto queued = co_await parse(call, std::move(bytes));
  const auto kind = classify(queued->call.request());
  const bool writes = is_write(queued->call.request());
  auto& times = serving::etcd_port_metrics.direct;
  call->latencies = writes ? &times.write : &times.read;
  if (!writes)
    shared_.traces.count_read();
  if (kind == request_class::serializable_read || call->what->handler == service::range_stream ||
      (kind == request_class::linearizable_read && !shared_.role.follows_in_pair())) {
    co_await serve_read(call, queued->call.request(), kind);
    co_return shared_.traces.note(*queued, false);
  }
  try {
    co_await shared_.submit(queued);
    co_return send_result(*call, *queued);
  } catch (const status& error) {
    if (error.number != code::resource_exhausted || !queued->call.request().has_range())
      throw;
  }
  co_await serve_read(call, queued->call.request(),
                      kind); // a page that is too large to be forwarded to a standby
}

runtime::task server::serve_read(const rpc_ptr& call, const pb::Request& request, request_class kind) {
  const auto consistency = consistency_for(kind);
  read_source source;
  source.read = [&] {
    return consistency == msg::consistency::linear && shared_.role.is_paired()
               ? shared_.read_current(call, range_of(request.range()))
               : shared_.source.read(consistency);
  };
  source.state = co_await source.read();
  if (request.has_range())
    co_return co_await send_range(shared_, *call, source, request.range());
  const auto who = shared_.accounts.identify(*source.state, call->credentials);
  const caller from{*who, shared_.role.member_id()};
  const auto how = call->headers.how;
  const std::function<std::string()> read = [&] {
    auto keys = source.state->keys;
    return encode(*execute(keys, request, from), how, false);
  };
  const bool sent = co_await shared_.send_read(*call, read, call_patience, &source);
  if (!sent)
    throw status(errors::overloaded);
}

// A client renews all its leases on one stream, so those that have arrived are confirmed together.
runtime::task server::serve_keep_alive(const rpc_ptr& call) {
  while (!call->is_over() && !call->input_is_over()) {
    const auto seen = call->version();
    std::vector<call_ptr> renewals;
    while (renewals.size() < renewals_at_once && !call->is_congested()) {
      const auto message = call->take_message();
      if (!message)
        break;
      std::string bytes(*message);
      auto renewal = co_await parse(call, std::move(bytes));
      renewal->call.mutable_request()->DiscardUnknownFields(); // the queue holds only the ID
      renewals.push_back(std::move(renewal));
    }
    for (const auto& renewal : renewals) {
      const primary_work run = [&](primary_parts& on) {
        if (renewal == renewals.front())
          std::ranges::for_each(renewals, [&on](const call_ptr& one) { on.queue.push(one); });
        return on.queue.wait_for(renewal);
      };
      co_await shared_.on_primary(run);
      renewal->require_success();
      shared_.loops->note_revision(renewal->result.cluster_id(), renewal->result.revision());
      send_result(*call, *renewal);
    }
    if (renewals.empty() && !call->input_is_over()) {
      runtime::note_wait("the next renewal");
      co_await call->changed(seen, runtime::clock::time_point::max());
    }
  }
}

runtime::task server::serve_information(rpc& call) {
  const auto bytes = co_await call.sole_message();
  if (bytes.size() > limits::anonymous_request)
    throw status(errors::request_too_large);
  pb::AlarmRequest alarm;
  if (call.what->handler == service::alarm)
    decode(bytes.substr(), call.headers.how, alarm);
  if (alarm.action() == pb::AlarmRequest::ACTIVATE)
    throw status(
        code::unimplemented,
        "there are no alarms: writes resume as soon as the keys fit their quota; see holdfast doctor");
  const auto state = co_await shared_.source.read(msg::consistency::local);
  if (call.what->handler == service::member_list)
    co_return send_message(call, list_members(shared_, state->keys, *call.origin));
  if (call.what->handler == service::member_status)
    co_return send_message(call, member_status(shared_.role, state->keys));
  pb::EmptyResponse header_only; // there are no alarms, and there is nothing to defragment
  set_header(state->keys.head, shared_.role.member_id(), *header_only.mutable_header());
  send_message(call, header_only);
}

runtime::task server::serve_login(rpc& call) {
  const auto bytes = co_await call.sole_message();
  pb::AuthenticateRequest request;
  decode(bytes.substr(), call.headers.how, request);
  if (shared_.role.has_leader() && !shared_.role.follows_in_pair())
    co_await shared_.source.confirmed(runtime::clock::now() + account_delay);
  const auto state = co_await shared_.source.read(msg::consistency::local);
  pb::AuthenticateResponse response;
  auto issuing = shared_.accounts.issue_token(shared_.parts, state, request, call.origin->peer);
  auto token = co_await std::move(issuing);
  audit::record({request.name(),
                 call.origin->peer,
                 "etcd Authenticate",
                 {audit::change{audit::category::tokens, "issue"}},
                 audit::outcome::done});
  response.set_token(std::move(token));
  set_header(state->keys.head, shared_.role.member_id(), *response.mutable_header());
  send_message(call, response);
}

} // namespace holdfast::etcd
