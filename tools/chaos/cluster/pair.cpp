// Members in synchronous replication: one is active, the others follow it, and a person moves the role.
#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/cluster/json_edit.hpp"

#include <fstream>
#include <iterator>

namespace holdfast::chaos {

namespace {

using namespace std::chrono_literals;

/// Both sides of a first contact have it; no log may show it.
constexpr const char* pair_token = "chaos-token-of-the-pair";

bool lacks_replication(const member& one) {
  std::ifstream in(one.log, std::ios::binary);
  const std::string log{std::istreambuf_iterator<char>(in), {}};
  return log.find("no synchronous replication") != std::string::npos;
}

} // namespace

std::vector<std::string> cluster::pair_options(const member& one) const {
  std::vector<std::string> out = {"--ha-enabled", "--ha-id",  "testers",
                                  "--ha-token",   pair_token, "--ha-address"};
  if (config_.spec.virtual_ip)
    out.insert(out.end(), {virtual_address() + "/24", "--ha-interface", "c0"});
  else
    out.insert(out.end(), {virtual_address(), "--ha-load-balanced"});
  if (one.number != 1)
    out.emplace_back("--ha-passive");
  // Also for the first node, which would otherwise probe the load balancer's address, outside this host.
  out.insert(out.end(),
             {"--ha-join", "https://" + members_.front()->address + ":" + std::to_string(api_port_) + "/"});
  if (one.observer)
    out.emplace_back("--ha-observer");
  return out;
}

asio::awaitable<void> cluster::form_pair() {
  auto& first = *members_.front();
  start(first);
  const bool serves = co_await wait_serving(first, 60s);
  if (!serves && lacks_replication(first))
    throw missing_ability("the daemon has no synchronous replication");
  if (!serves)
    throw std::runtime_error("the first member does not serve: " + log_reference(first));
  for (auto& one : members_) {
    if (one.get() != &first)
      start(*one);
    one->enrolled = true;
  }
  const auto end = deadline(60s);
  for (;;) {
    const bool whole = co_await all_in_sync();
    if (whole)
      break;
    if (now_ns() > end)
      throw std::runtime_error("the standbys have no copy of the first member's data after " +
                               std::to_string(limit(60s) / 1s) + " s");
    co_await sleep_for(50ms);
  }
  for (auto& one : members_)
    one->id = co_await id_of(*one);
}

asio::awaitable<bool> cluster::all_in_sync() {
  for (auto* one : enrolled()) {
    const auto got = co_await ask(*one, "GET", "/api/v3/system/standby", "", poll_limit(1s));
    const auto role = member_of(got.body, "Role").value_or("");
    const auto state = member_of(got.body, "State").value_or("");
    if (!got.ok() || (role != "active" && (role != "passive" || state != "In-Sync")))
      co_return false;
  }
  co_return true;
}

/// 503 says that nothing was done: a member that was just started is asked again.
asio::awaitable<std::string> cluster::change_role(member& one, bool to_active, bool force) {
  const std::string path = std::string("/api/v3/system/") + (to_active ? "active" : "passive");
  const auto end = deadline(20s);
  for (;;) {
    const auto got = co_await ask(one, "POST", path + (force ? "?force=true" : ""), "{}", limit(45s));
    if (got.ok())
      co_return "";
    const bool not_yet = !got.seen.answered || got.seen.status == http_status::service_unavailable;
    if (!not_yet || now_ns() > end)
      co_return got.text();
    co_await sleep_for(100ms);
  }
}

} // namespace holdfast::chaos
