#include "tools/chaos/workload/etcd_clients.hpp"

#include "tools/chaos/checks/etcd_checks.hpp"

#include <boost/asio/co_spawn.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace holdfast::chaos {

using namespace std::chrono_literals;

etcd_clients::etcd_clients(asio::any_io_executor executor, cluster& over, const scenario& what,
                           run_record& record, std::uint64_t seed, std::function<void(const tick&)> on_tick)
    : executor_(executor), cluster_(over), spec_(what.etcd), record_(record), history_(record.etcd),
      on_tick_(std::move(on_tick)), gateway_(std::move(executor), over, what, seed * 3),
      requests_(what.etcd.keys, seed * 3 + 1), dice_(seed * 3 + 2) {}

void etcd_clients::spawn(asio::awaitable<void> client, unsigned& running) {
  ++running;
  asio::co_spawn(executor_, std::move(client), [this, &running](const std::exception_ptr& error) {
    --running;
    try {
      if (error)
        std::rethrow_exception(error);
    } catch (const std::exception& why) {
      failure_ = why.what();
    }
  });
}

milliseconds etcd_clients::between(std::uint64_t shortest_ms, std::uint64_t longest_ms) {
  return milliseconds{shortest_ms + dice_() % (longest_ms - shortest_ms + 1)};
}

asio::awaitable<void> etcd_clients::start() {
  if (spec_.clients == 0)
    co_return;
  const etcd_request everything{.key = etcd_root, .prefix = true};
  const auto first = co_await insist(everything, std::nullopt, cluster_.deadline(30s));
  history_.first_revision = first.call.revision;
  for (unsigned i = 0; i < spec_.watchers; ++i)
    watchers_.push_back({.prefix = i % 3 == 2 ? etcd_registers : etcd_root, .next = first.call.revision + 1});
  for (unsigned i = 0; i < spec_.clients; ++i)
    spawn(run_key_client(), writing_);
  for (unsigned i = 0; i < spec_.leases; ++i)
    spawn(run_lease_holder(), writing_);
  spawn(run_compactor(), writing_);
  if (spec_.ballast_kib > 0)
    spawn(run_ballast(), writing_);
  for (unsigned i = 0; i < spec_.watchers; ++i)
    spawn(run_watcher(i), watching_);
  spawn(end_streams(), watching_);
}

bool etcd_clients::enough_to_judge() const {
  const auto replay = check_etcd_serializable(history_);
  return replay.findings.missing.empty() && check_etcd_leases(history_, replay.revisions).missing.empty() &&
         check_etcd_watches(history_, replay.revisions).missing.empty();
}

asio::awaitable<void> etcd_clients::finish(milliseconds patience) {
  if (spec_.clients == 0)
    co_return;
  for (const auto end = cluster_.deadline(patience); now_ns() < end && !enough_to_judge();)
    co_await sleep_for(1s);
  stop_writing_ = true;
  while (writing_ > 0)
    co_await sleep_for(10ms);
  try {
    co_await await_expiry(cluster_.deadline(patience));
    const auto end = cluster_.deadline(patience);
    const etcd_request everything{.key = etcd_root, .prefix = true};
    for (const auto* one : cluster_.enrolled())
      co_await insist(everything, one->number, end);
    const auto put = requests_.put(std::string(etcd_registers) + "final");
    const auto last = co_await insist(put, std::nullopt, end);
    history_.final_revision = last.call.revision;
    co_await await_watchers(cluster_.deadline(patience));
  } catch (const std::runtime_error& why) {
    failure_ = why.what();
  }
  stop_watching_ = true;
  while (watching_ > 0)
    co_await sleep_for(10ms);
}

asio::awaitable<std::int64_t> etcd_clients::perform(etcd_operation& op, unsigned member) {
  auto request = encode_operation(op);
  const auto reply = co_await gateway_.send(member, std::move(request), op.call);
  op.results = decode_results(op.request.verb, reply);
  requests_.learn(op);
  history_.operations.push_back(op);
  if (record_.load_until == 0)
    on_tick_({op.call.called, op.call.returned,
              op.call.ok() ? reports_change(op) : op.request.verb != etcd_verb::get, op.call.outcome,
              op.call.outcome == op_outcome::unknown || reply.code == grpc_code::unavailable});
  co_return reply.code;
}

asio::awaitable<etcd_operation> etcd_clients::insist(etcd_request request, std::optional<unsigned> member,
                                                     std::int64_t end) {
  for (;;) {
    etcd_operation op;
    op.request = request.verb == etcd_verb::put ? requests_.put(request.key) : request;
    co_await perform(op, member.value_or(gateway_.choose_member()));
    if (op.call.ok())
      co_return op;
    if (now_ns() > end)
      throw std::runtime_error("the etcd port does not serve: " + describe(op));
    co_await sleep_for(100ms);
  }
}

asio::awaitable<std::string> etcd_clients::probe(unsigned member) {
  const auto key = std::string(etcd_registers) + "probe";
  const std::array requests{requests_.put(key), etcd_request{.key = key}};
  for (const auto& request : requests) {
    etcd_operation op;
    op.request = request;
    co_await perform(op, member);
    if (!op.call.ok())
      co_return describe(op);
  }
  co_return "";
}

asio::awaitable<void> etcd_clients::run_key_client() {
  const std::uint64_t period_ms = std::uint64_t{1000} * spec_.clients / spec_.rate;
  while (!stop_writing_) {
    auto op = requests_.draw();
    co_await perform(op, gateway_.choose_member());
    // One request in four follows at once, to overtake the replication of the previous one.
    if (!op.call.ok() || dice_() % 4 != 0)
      co_await sleep_for(between(0, period_ms * 8 / 3));
  }
}

/// Overwrites a native key. An etcd key's history would enlarge the snapshots too, and so make them rarer.
asio::awaitable<void> etcd_clients::run_ballast() {
  const std::string value(std::size_t{spec_.ballast_kib} * 1024 / 20, 'b');
  while (!stop_writing_ && record_.load_until == 0) {
    auto* active = co_await cluster_.find_active(0ms);
    if (active != nullptr)
      co_await cluster_.ask(*active, "PUT", "/api/v3/kv/chaos-ballast", value, 500ms);
    co_await sleep_for(50ms);
  }
}

asio::awaitable<lease_operation> etcd_clients::call_lease(lease_verb verb, std::int64_t lease,
                                                          std::int64_t ttl) {
  lease_operation op{.verb = verb, .lease = lease};
  auto request = encode_lease_call(verb, lease, ttl);
  const auto reply = co_await gateway_.send(gateway_.choose_member(), std::move(request), op.call);
  op.ttl = reply.number(verb == lease_verb::time_to_live ? "grantedTTL" : "TTL");
  op.gone = reply.code == grpc_code::not_found || (op.call.ok() && verb != lease_verb::revoke && op.ttl <= 0);
  if (op.gone || (verb == lease_verb::revoke && op.call.ok()))
    live_leases_.erase(lease);
  else if (verb == lease_verb::grant && op.call.ok())
    live_leases_.insert(lease);
  history_.leases.push_back(op);
  co_return op;
}

/// Two keys, because they must vanish at one revision.
asio::awaitable<void> etcd_clients::attach_keys(std::int64_t lease) {
  etcd_operation op;
  op.request.verb = etcd_verb::txn;
  for (const auto* name : {"a", "b"})
    op.request.success.push_back(requests_.put(fmt::format("{}{}/{}", etcd_leased, lease, name), lease));
  const auto code = co_await perform(op, gateway_.choose_member());
  if (code == grpc_code::not_found)
    history_.leases.push_back({.verb = lease_verb::attach, .lease = lease, .call = op.call, .gone = true});
}

asio::awaitable<void> etcd_clients::hold_lease(std::int64_t lease) {
  const auto ttl = 2 + dice_() % 3;
  const auto granted = co_await call_lease(lease_verb::grant, lease, static_cast<std::int64_t>(ttl));
  if (!granted.call.ok())
    co_return;
  co_await attach_keys(lease);
  for (auto left = dice_() % 5; left > 0 && !stop_writing_ && live_leases_.contains(lease); --left) {
    co_await sleep_for(between(ttl * 100, ttl * 700));
    co_await call_lease(lease_verb::keep_alive, lease);
  }
  if (dice_() % 4 == 0)
    co_await call_lease(lease_verb::revoke, lease);
  while (!stop_writing_ && live_leases_.contains(lease)) {
    co_await sleep_for(between(100, 500));
    co_await call_lease(lease_verb::time_to_live, lease);
  }
}

asio::awaitable<void> etcd_clients::run_lease_holder() {
  while (!stop_writing_) {
    co_await hold_lease(next_lease_++);
    co_await sleep_for(between(50, 200));
  }
}

/// What is left at `end` is for the checker to report.
asio::awaitable<void> etcd_clients::await_expiry(std::int64_t end) {
  while (!live_leases_.empty() && now_ns() < end) {
    const auto lease = *live_leases_.begin();
    const auto op = co_await call_lease(lease_verb::time_to_live, lease);
    if (!op.gone)
      co_await sleep_for(200ms);
  }
  const etcd_request leased{.key = etcd_leased, .prefix = true};
  while (now_ns() < end) {
    const auto op = co_await insist(leased, std::nullopt, end);
    if (op.results.front().keys.empty())
      break;
    co_await sleep_for(200ms);
  }
}

bool etcd_clients::take_response(std::size_t stream, const gateway_reply& reply) {
  auto response = decode_watch_response(reply);
  if (!response)
    return true;
  response->received = now_ns();
  auto& next = watchers_[history_.streams[stream].watcher].next;
  const auto last = response->events.empty() ? response->progress : response->events.back().modified;
  next = std::max({next, last + 1, response->compact_revision});
  return !history_.streams[stream].responses.emplace_back(std::move(*response)).canceled;
}

asio::awaitable<void> etcd_clients::run_watcher(unsigned number) {
  auto& self = watchers_[number];
  while (!stop_watching_) {
    const auto stream = history_.streams.size();
    const auto member = gateway_.choose_member();
    history_.streams.push_back(
        {.watcher = number, .member = member, .prefix = self.prefix, .from = self.next});
    // Of three watchers, the first stays long enough to see its member fall behind and catch up, the second
    // falls behind the compactions, and the third has a narrower prefix.
    const std::chrono::nanoseconds stay = number % 3 == 0 ? between(5000, 15000) : between(100, 2000);
    self.leaves_at = now_ns() + stay.count();
    self.cancel = std::make_shared<net::client_cancel>();
    auto request = encode_watch(history_.streams.back(), dice_() % 3 == 0);
    const bool needs_leader = number % 3 != 0 && dice_() % 2 == 0;
    const std::function take = [this, stream](const gateway_reply& reply) {
      return take_response(stream, reply);
    };
    co_await gateway_.stream(member, std::move(request), needs_leader, self.cancel, take);
    const auto away = between(20, number % 3 == 1 && !stop_writing_ ? 2500 : 200);
    co_await sleep_for(away);
  }
}

asio::awaitable<void> etcd_clients::end_streams() {
  while (watching_ > 1) {
    for (const auto& one : watchers_) {
      if (one.cancel && (stop_watching_ || now_ns() > one.leaves_at))
        one.cancel->cancel();
    }
    co_await sleep_for(50ms);
  }
}

/// Compacts only what a watcher of all keys has received, because the checkers need every revision.
asio::awaitable<void> etcd_clients::run_compactor() {
  std::int64_t compacted = history_.first_revision;
  while (!stop_writing_) {
    co_await sleep_for(between(300, 2000));
    std::int64_t received = 0;
    for (const auto& one : watchers_)
      received = std::max(received, one.prefix == etcd_root ? one.next - 1 : 0);
    etcd_compaction one;
    one.revision = received - static_cast<std::int64_t>(dice_() % 8);
    if (one.revision <= compacted)
      continue;
    auto request = encode_compaction(one.revision);
    co_await gateway_.send(gateway_.choose_member(), std::move(request), one.call);
    if (one.call.ok())
      compacted = one.revision;
    history_.compactions.push_back(std::move(one));
  }
}

asio::awaitable<void> etcd_clients::await_watchers(std::int64_t end) {
  while (now_ns() < end &&
         std::ranges::min_element(watchers_, {}, &watcher::next)->next <= history_.final_revision)
    co_await sleep_for(50ms);
}

} // namespace holdfast::chaos
