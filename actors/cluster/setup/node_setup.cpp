#include "actors/cluster/setup/node_setup.hpp"

#include "actors/cluster/own_record.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/random.hpp"
#include "nodefiles/vip_interface.hpp"
#include "util/log_line.hpp"

#include <fmt/ranges.h>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

bool node_setup::is_member() const {
  return known_.join.has_value() ||
         (known_.state->consensus_enabled && !known_.told_out && !known_.members().removed);
}

msg::result<void> node_setup::place(msg::ha_state& state, const msg::node_options& options,
                                    const host_facts& host, const std::string& neighbor) const {
  const auto& own = *known_.state;
  const auto static_ip = net::map_address(own.option_overrides, config_.static_ip);
  const auto listen_ip = overridden_listen_ip(own, config_.listen_ip);
  auto address = options.address.empty() ? own.local_addr() : options.address;
  if (address.empty()) {
    const auto chosen = choose_address(host, host.has_address(listen_ip) ? listen_ip : static_ip, neighbor,
                                       msg::all_virt_addrs(state));
    if (!chosen)
      return msg::failure(chosen.error());
    address = *chosen;
  }
  const auto local = net::parse_host_port(address, config_.consensus_port);
  if (!local || !host.has_address(local->address))
    return msg::failure("--address '" + address + "' is not an IP address of " + config_.name +
                        ": give a name or a translated address with --advertise");
  const auto& advertise = options.advertise.empty() ? config_.advertise : options.advertise;
  if (auto set = set_member_address(state, *local, advertise); !set)
    return set;
  state.option_overrides = own.option_overrides;
  if (net::is_loopback(static_ip) && !net::is_loopback(local->address))
    state.option_overrides.push_back(static_ip + "=" + local->address);
  state.observer = options.observer || (own.observer && !own.consensus_enabled);
  state.virt_interface = options.interface;
  state.virt_interface_script = options.script;
  if (state.load_balanced)
    return {};
  if (options.script.empty())
    state.virt_interface_script = own.virt_interface_script;
  const auto link = interface_for(
      host, {state.virt_addr, options.interface.empty() ? own.virt_interface : options.interface}, state);
  if (!link && !state.observer)
    return msg::failure(link.error());
  state.virt_interface = link ? *link : std::string();
  return {};
}

msg::cluster_answer node_setup::compare(const msg::node_options& options) const {
  const auto& own = *known_.state;
  const auto differs = [](const std::string& asked, const std::string& present) {
    const auto at = net::parse_host_port(present);
    return !asked.empty() && at && net::parse_host_port(asked, at->port) != at;
  };
  if (differs(options.address, own.local_addr()) || differs(options.advertise, own.consensus_addr) ||
      (!options.interface.empty() && link_of_label(options.interface) != link_of_label(own.virt_interface)))
    return refused(outcome::conflict, config_.name + " is already a member, with another address or "
                                                     "interface: change these with holdfast ha renumber");
  if (!options.script.empty() && options.script != own.virt_interface_script)
    return refused(outcome::conflict, config_.name + " is already a member, with other options: change its "
                                                     "script with holdfast ha renumber --interface-script");
  if (options.observer && !own.observer)
    return refused(outcome::conflict,
                   config_.name +
                       " is already a member, with other options: run holdfast ha leave, then join again");
  return {};
}

awaitable<msg::cluster_answer> node_setup::init(msg::init_cluster call) {
  if (call.vips.empty() == call.load_balancer.empty())
    co_return refused(outcome::invalid, "Give either --vip ADDRESS/PREFIX or --load-balancer ADDRESS");
  msg::ha_state state;
  state.load_balanced = call.vips.empty();
  if (state.load_balanced)
    call.vips.push_back(net::dns_name(call.load_balancer).value_or(call.load_balancer));
  if (const auto first = msg::virtual_ip::parse(call.vips.front()); call.node.interface.empty()) {
    call.node.interface = first.interface;
    call.vips.front() = first.cidr;
  }
  for (auto& address : call.vips)
    address = msg::virtual_ip::parse(address).text();
  if (auto reasons = refuse_address_list(call.vips, state.load_balanced); !reasons.empty())
    co_return refused(outcome::invalid, reasons);
  msg::set_virt_addrs(state, call.vips);
  auto turn =
      co_await known_.commands.wait_for_turn(command_kind::enrolment, "creating a cluster", turn_limit);
  if (!turn)
    co_return refused(outcome::conflict, known_.commands.describe_busy(config_.name));
  const auto own = known_.state;
  msg::cluster_answer out;
  if (!is_member())
    out = co_await create(call, state);
  else if (!std::ranges::equal(msg::all_virt_addrs(*own), call.vips, net::same_address) ||
           (!call.ha_id.empty() && call.ha_id != own->ha_id))
    out = refused(
        outcome::conflict,
        fmt::format("{} is already in the cluster {} at {}: change its addresses with holdfast ha address",
                    config_.name, own->ha_id, fmt::join(msg::all_virt_addrs(*own), ", ")));
  else
    out = compare(call.node);
  if (!out.ok() || call.unattended) // such a cluster serves only when its peers have joined
    co_return out;
  turn.reset();
  co_return co_await await_service();
}

awaitable<msg::cluster_answer> node_setup::create(const msg::init_cluster& call, msg::ha_state state) {
  const auto here = co_await enrols_.ground();
  // A balancer's address is no reason to expose a node that its user has started on loopback.
  const bool stays_local = state.load_balanced && !config_.packaged && net::is_loopback(config_.static_ip);
  const auto neighbor = stays_local ? config_.static_ip : std::string(net::without_prefix(state.virt_addr));
  if (const auto placed = place(state, call.node, here.host, net::is_ip(neighbor) ? neighbor : ""); !placed)
    co_return refused(outcome::invalid, placed.error());
  state.ha_id = call.ha_id.empty() ? known_.state->ha_id : call.ha_id;
  if (state.ha_id.empty())
    state.ha_id = "holdfast-" + net::random_hex(3);
  std::string expected;
  if (!call.force)
    expected = co_await checks_.check_not_expected(state.local_addr());
  if (!expected.empty())
    co_return refused(outcome::conflict, expected);
  msg::enrol_node enrol{state, std::nullopt, call.force};
  enrol.unattended = call.unattended;
  co_return co_await enrols_.enrol_in_turn(enrol, "--force");
}

/// Success means that clients can use the cluster's address and pin its certificate.
awaitable<msg::cluster_answer> node_setup::await_service() {
  std::string trouble = "it has no active member";
  for (const auto deadline = runtime::clock::now() + 20s; runtime::clock::now() < deadline;) {
    const auto status = co_await node_.status();
    const auto vip = co_await config_.ask->ask(config_.vip, 1s, msg::status_atom::value);
    const bool held =
        known_.state->load_balanced || !status.holds_activation() || (vip && vip.value->holding);
    const auto& global = known_.records().global;
    if (!status.active_id.empty() && held && global && !global->api_fingerprint.empty())
      co_return report_setup(known_, config_, {});
    if (vip && !vip.value->trouble.empty())
      trouble = vip.value->trouble;
    co_await runtime::sleep_for(20ms);
  }
  co_return refused(outcome::unknown, "The cluster exists but does not serve yet (" + trouble +
                                          "): see holdfast ha doctor, then repeat the command");
}

} // namespace holdfast::cluster
