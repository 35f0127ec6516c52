#include "actors/api/locks/lock_waits.hpp"

#include "actors/runtime/tasks.hpp"
#include "etcd/versions.hpp"
#include "objects/keys/key_value.hpp"
#include "util/base64.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"
#include "util/utf8_repair.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>

namespace holdfast::api {

namespace {

constexpr std::size_t keys_per_turn = 500; ///< of the event loop
constexpr std::size_t most_lock_chains = 20;
constexpr std::size_t longest_lock_text = 200;

struct lock_client {
  std::int64_t order = 0; ///< the lowest holds the lock
  msg::lock_origin origin{};
  std::string host{}; ///< as the client calls itself; empty: only its address is known
  std::string detail{};
};

/// The holder and the first waiter, and how many clients there are.
struct lock_clients {
  std::vector<lock_client> first;
  std::uint64_t count = 0;

  void add(lock_client client) {
    ++count;
    first.insert(std::ranges::upper_bound(first, client.order, {}, &lock_client::order), std::move(client));
    first.resize(std::min<std::size_t>(first.size(), 2));
  }
};
using lock_map = std::map<std::string, lock_clients>; ///< by title

using lock_key_visitor = std::function<void(std::string_view key, const msg::object_ref& record)>;

boost::asio::awaitable<void> scan_in_turns(const msg::object_view& view, std::string_view table,
                                           std::string_view prefix, const lock_key_visitor& visit) {
  for (std::optional<std::string> next(prefix); next;) {
    std::size_t seen = 0;
    const auto from = *std::exchange(next, std::nullopt);
    view.scan(table, from, [&](std::string_view key, const msg::object_ref& record) {
      if (!key.starts_with(prefix))
        return false;
      if (++seen > keys_per_turn)
        next = key;
      else
        visit(key, record);
      return !next;
    });
    co_await runtime::sleep_for({});
  }
}

std::string lock_text(std::string_view bytes) {
  return msg::as_utf8(bytes.substr(0, longest_lock_text));
}

/// `holdfast lock` writes "HOST pid NUMBER RANDOM". Any other value may be a secret, and is not shown.
lock_client native_client(const msg::object_view& view, std::string_view key, std::int64_t order) {
  constexpr std::size_t longest_record = 4096;
  const auto record = view.get(msg::keys_prefix, key);
  if (!record || record->json.size() > longest_record)
    return {order};
  const auto stored = parse_key_value(record->json);
  const auto value = net::from_base64(stored.base64).value_or("");
  lock_client out{order, stored.origin};
  const auto pid = value.find(" pid ");
  if (pid != std::string::npos && pid == value.find(' ') && std::ranges::count(value, ' ') == 3) {
    out.host = lock_text(value.substr(0, pid));
    out.detail = lock_text(value.substr(pid + 1, value.rfind(' ') - pid - 1));
  }
  if (stored.revoked)
    out.detail += out.detail.empty() ? "revoked" : ", revoked";
  return out;
}

void add_native_waiter(const msg::object_view& view, std::string_view key, const msg::object_ref& record,
                       lock_map& into) {
  const auto lock_key = key.substr(0, key.rfind(msg::lock_queue_directory));
  if (lock_key == key || lock_key.size() <= msg::lock_keys.size() || !view.get(msg::keys_prefix, lock_key))
    return;
  auto& clients = into["lock " + lock_text(lock_key.substr(msg::lock_keys.size()))];
  if (clients.count == 0)
    clients.add(native_client(view, lock_key, 0));
  auto waiter = native_client(view, key, static_cast<std::int64_t>(record->rev.value));
  // The holder deletes its place in the queue only after it has started its program.
  const auto& holder = clients.first.front();
  if (waiter.host.empty() || waiter.host != holder.host || waiter.detail != holder.detail)
    clients.add(std::move(waiter));
}

/// The candidates of an election have such keys too, but with a value, and they are meant to wait.
void add_etcd_client(const etcd::keyspace& keys, std::string_view key, const msg::object_ref& record,
                     lock_map& into) {
  const auto lease = etcd::decode_lease_id(key);
  key.remove_prefix(sizeof lease);
  const auto name = etcd::lock_name_of(key, lease);
  const auto version = name.empty() ? std::nullopt : etcd::current_version(keys, key);
  if (version && version->value.empty())
    into["etcd lock " + lock_text(name)].add(
        {version->create_revision, json::decode<msg::lock_origin>(record->json).value_or(msg::lock_origin{}),
         "", fmt::format("lease {:x}", lease)});
}

std::int64_t lock_age_ms(const lock_client& client) {
  return client.origin.at_ms == 0 ? -1 : std::max<std::int64_t>(msg::wall_ms() - client.origin.at_ms, 0);
}

protocol::chain_step lock_step(const lock_client& client, const std::string& action) {
  const auto& origin = client.origin;
  auto address = origin.client.empty() ? "" : net::canonical_address(net::without_port(origin.client));
  if (!origin.via.empty() && net::is_loopback(address))
    address += " of " + origin.via;
  const auto host = !client.host.empty() ? client.host : !address.empty() ? address : "an unknown host";
  return {"", host, "client",
          fmt::format("{}{} {}", origin.user.empty() ? "an unknown user" : origin.user,
                      client.detail.empty() ? "" : " (" + client.detail + ")", action)};
}

protocol::wait_chain lock_chain(const std::string& title, const lock_clients& clients) {
  const auto& holder = clients.first.front();
  const auto& waiter = clients.first.back();
  const auto seconds = lock_age_ms(holder) / 1000;
  const auto age = seconds < 120 ? fmt::format("{} s", seconds) : fmt::format("{} min", seconds / 60);
  // The holder of an etcd lock keeps the key with which it has waited.
  const auto holds = holder.origin.at_ms == 0 ? "holds it"
                     : holder.order == 0      ? "has held it for " + age
                                              : "holds it, and asked for it " + age + " ago";
  return {title,
          clients.count - 1,
          lock_age_ms(waiter),
          {lock_step(waiter, "waits for the " + title), lock_step(holder, holds)}};
}

} // namespace

boost::asio::awaitable<std::vector<protocol::wait_chain>> lock_waits(msg::view_ptr view) {
  lock_map locks;
  const lock_key_visitor native = [&](std::string_view key, const msg::object_ref& record) {
    add_native_waiter(*view, key, record, locks);
  };
  co_await scan_in_turns(*view, msg::key_lifetimes_prefix, msg::lock_keys, native);
  const etcd::keyspace keys(view);
  const lock_key_visitor leased = [&](std::string_view key, const msg::object_ref& record) {
    add_etcd_client(keys, key, record, locks);
  };
  co_await scan_in_turns(*view, etcd::table_prefixes[static_cast<std::size_t>(etcd::table::lease_keys)], "",
                         leased);
  std::vector<protocol::wait_chain> out;
  for (const auto& [title, clients] : locks) {
    if (clients.count > 1)
      out.push_back(lock_chain(title, clients));
  }
  std::ranges::stable_sort(out, std::greater{}, &protocol::wait_chain::for_ms);
  out.resize(std::min(out.size(), most_lock_chains));
  co_return out;
}

} // namespace holdfast::api
