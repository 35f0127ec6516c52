#include "tools/chaos/workload/lock_clients.hpp"

#include "tools/chaos/cluster/json_edit.hpp"

#include <boost/asio/co_spawn.hpp>
#include <fmt/format.h>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

constexpr auto lock_lifetime = 3s;
/// "/chaos-lock" in base64. It lies outside the keys of the statement `etcd`.
constexpr const char* etcd_lock_name = "L2NoYW9zLWxvY2s=";

} // namespace

lock_clients::lock_clients(asio::any_io_executor executor, cluster& over, const scenario& what,
                           run_record& record, std::uint64_t seed)
    : executor_(executor), cluster_(over), what_(what), record_(record),
      gateway_(std::move(executor), over, what, seed ^ 0x6c6f636bULL), dice_(seed ^ 0x686f6c64ULL) {}

void lock_clients::start() {
  for (; running_ < 2 * what_.lock_clients; ++running_) {
    asio::co_spawn(executor_, run(running_ / 2, running_ % 2 == 1), [this](const std::exception_ptr& error) {
      --running_;
      if (error)
        failure_ = "a client of the locks ended with an exception";
    });
  }
}

asio::awaitable<void> lock_clients::stop() {
  stopping_ = true;
  while (running_ > 0)
    co_await sleep_for(10ms);
}

asio::awaitable<void> lock_clients::run(unsigned client, bool etcd) {
  while (!stopping_) {
    if (etcd)
      co_await take_etcd_lock(client);
    else
      co_await take_native_lock(client);
    co_await sleep_for(milliseconds(20 + dice_() % 200));
  }
}

/// Most holds are short. Some need renewals, and some end only by expiry.
asio::awaitable<bool> lock_clients::keep(lock_hold hold, renewal renew) {
  const auto kind = dice_() % 16;
  const auto end = now_ns() + milliseconds(kind < 2 ? 4000 : 20 + dice_() % 200) / 1ns;
  while (!stopping_ && now_ns() < std::min(end, hold.until)) {
    co_await sleep_for(std::min<std::chrono::nanoseconds>(700ms, std::chrono::nanoseconds(end - now_ns())));
    const auto sent = now_ns();
    if (sent >= end)
      break;
    if (const bool renewed = co_await renew(); renewed)
      hold.until = sent + lock_lifetime / 1ns;
  }
  const bool releases = kind != 2;
  if (releases)
    hold.until = std::min(hold.until, now_ns());
  record_.locks.push_back(hold);
  co_return releases;
}

asio::awaitable<api_answer> lock_clients::call_native(std::string method, std::string query,
                                                      std::string condition, std::string value) {
  const auto number = gateway_.choose_member();
  api_call call{std::move(method), "/api/v3/kv/locks/chaos" + query, "", "", what_.patience};
  call.condition = {std::move(condition), std::move(value)};
  const auto place = number == 0 ? cluster_.virtual_place() : cluster_.place(*cluster_.members()[number - 1]);
  co_return co_await cluster_.client().call(place, std::move(call));
}

asio::awaitable<bool> lock_clients::renew_native(std::string etag) {
  const auto got = co_await call_native("POST", "?renew", "If-Match", std::move(etag));
  co_return got.ok();
}

asio::awaitable<void> lock_clients::take_native_lock(unsigned client) {
  const auto sent = now_ns();
  const auto got =
      co_await call_native("PUT", fmt::format("?ttl={}s", lock_lifetime.count()), "If-None-Match", "*");
  if (!got.ok())
    co_return;
  const lock_hold hold{false, client, std::stoll(member_of(got.body, "Revision").value()), now_ns(),
                       sent + lock_lifetime / 1ns};
  renewal renew = [this, &got] { return renew_native(got.etag); };
  if (const bool releases = co_await keep(hold, std::move(renew)); releases)
    co_await call_native("DELETE", "", "If-Match", got.etag);
}

asio::awaitable<gateway_reply> lock_clients::call_etcd(gateway_request request) {
  etcd_call call;
  co_return co_await gateway_.send(gateway_.choose_member(), std::move(request), call);
}

asio::awaitable<bool> lock_clients::renew_etcd(std::int64_t lease) {
  auto request = encode_lease_call(lease_verb::keep_alive, lease, 0);
  const auto reply = co_await call_etcd(std::move(request));
  co_return reply.outcome == op_outcome::ok&& reply.number("TTL") > 0;
}

asio::awaitable<void> lock_clients::take_etcd_lock(unsigned client) {
  const auto sent = now_ns();
  auto request = encode_lease_call(lease_verb::grant, 0, lock_lifetime.count());
  const auto granted = co_await call_etcd(std::move(request));
  if (granted.outcome != op_outcome::ok)
    co_return;
  const auto lease = granted.number("ID");
  request = {"/v3/lock/lock", fmt::format(R"({{"name":"{}","lease":"{}"}})", etcd_lock_name, lease)};
  const auto locked = co_await call_etcd(std::move(request));
  if (locked.outcome == op_outcome::ok) {
    const lock_hold hold{true, client, locked.revision, now_ns(), sent + lock_lifetime / 1ns};
    renewal renew = [this, lease] { return renew_etcd(lease); };
    if (const bool releases = co_await keep(hold, std::move(renew)); !releases)
      co_return;
    request = {"/v3/lock/unlock", fmt::format(R"({{"key":"{}"}})", json::text_at(locked.message(), "key"))};
    co_await call_etcd(std::move(request));
  }
  request = encode_lease_call(lease_verb::revoke, lease, 0);
  co_await call_etcd(std::move(request));
}

} // namespace holdfast::chaos
