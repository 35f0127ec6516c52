#include "tools/holdfastd/start/stored_addresses.hpp"

#include "net/resolver.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/renumbering.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::daemon {

namespace {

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
  // The package keeps a new node on loopback, but its peers must reach it before it is a member.
  const auto is_remote = [](const net::ip_endpoint& peer) {
    return !net::is_loopback(peer.address) && peer.address != "localhost";
  };
  const bool awaits_peers = now.static_ip == "127.0.0.1" && !state.consensus_enabled &&
                            std::ranges::any_of(options.ha_peers, is_remote);
  return {awaits_peers ? now.listen : now.listen_address(),
          cluster::overridden_listen_ip(state, options.metrics_ip),
          now.static_ip.empty() ? now.listen : now.static_ip};
}

msg::ha_state state_at_start(const settings& options) {
  auto state =
      cluster::ha_state_store(cluster::real_files(), options.base_root).peek().value_or(msg::ha_state());
  const auto host = cluster::host_facts::collect();
  if (!state.bind_addr.empty() && !host.has_address(net::without_port(state.bind_addr)))
    cluster::follow_own_name(state, host,
                             net::resolve_blocking(std::string(net::without_port(state.consensus_addr))));
  prune_overrides(options, state);
  return state;
}

std::string save_start_addresses(const settings& options) {
  cluster::ha_state_store store(cluster::real_files(), options.base_root);
  const auto next = state_at_start(options);
  return store.peek().value_or(next) == next ? std::string() : store.save(next);
}

} // namespace holdfast::daemon
