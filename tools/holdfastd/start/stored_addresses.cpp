#include "tools/holdfastd/start/stored_addresses.hpp"

#include "net/resolver.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/renumbering.hpp"

#include <fmt/format.h>

namespace holdfast::daemon {

namespace {

/// A member whose address is gone moves to the one that its DNS name has now.
void follow_own_name(msg::ha_state& state) {
  const std::string bound(net::without_port(state.bind_addr));
  const auto host = cluster::host_facts::collect();
  if (bound.empty() || host.has_address(bound))
    return;
  for (const auto& ip : net::resolve_blocking(std::string(net::without_port(state.consensus_addr)))) {
    if (!host.has_address(ip) || net::is_loopback(ip) || !net::same_family(ip, bound))
      continue;
    state.option_overrides.push_back(fmt::format("{}={}", bound, ip));
    state.bind_addr = net::map_address({state.option_overrides.back()}, state.bind_addr);
    return;
  }
}

/// Keeps one rule per option that still has an old value, so that an edited option counts again.
void prune_overrides(const settings& options, msg::ha_state& state) {
  net::address_rules kept;
  for (const auto& ip : {options.static_ip, options.listen, options.metrics_ip}) {
    const auto mapped = net::map_address(state.option_overrides, ip);
    if (mapped != net::map_address(kept, ip))
      kept.push_back(fmt::format("{}={}", ip, mapped));
  }
  if (net::check_address_rules(kept).empty())
    state.option_overrides = kept;
}

} // namespace

listen_addresses addresses_for(const settings& options, const msg::ha_state& state) {
  settings now;
  now.static_ip = net::map_address(state.option_overrides, options.static_ip);
  now.listen = cluster::overridden_listen_ip(state, options.listen);
  return {now.listen_address(), cluster::overridden_listen_ip(state, options.metrics_ip),
          now.static_ip.empty() ? now.listen : now.static_ip};
}

msg::ha_state state_at_start(const settings& options) {
  auto state =
      cluster::ha_state_store(cluster::real_files(), options.base_root).peek().value_or(msg::ha_state());
  follow_own_name(state);
  prune_overrides(options, state);
  return state;
}

std::string save_start_addresses(const settings& options) {
  cluster::ha_state_store store(cluster::real_files(), options.base_root);
  const auto next = state_at_start(options);
  return store.peek().value_or(next) == next ? std::string() : store.save(next);
}

} // namespace holdfast::daemon
