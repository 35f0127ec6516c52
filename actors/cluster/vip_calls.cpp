#include "actors/cluster/vip_calls.hpp"

#include "actors/cluster/formation/peer_watch.hpp"
#include "actors/cluster/trust_view.hpp"
#include "net/resolver.hpp"
#include "nodefiles/host_facts.hpp"
#include "util/json_text.hpp"

namespace holdfast::cluster {

msg::standby_place_ptr vip_calls::place_in_pair() const {
  const auto place = config_.place ? config_.place->get() : nullptr;
  return place && place->paired && !known_.state->consensus_enabled ? place : nullptr;
}

/// From the replicated facts alone (VIP-12, HST-25..27): a node outside its cluster guards nothing.
void vip_calls::tell() {
  if (known_.closed || !config_.vip || known_.commands.runs(command_kind::enrolment))
    return;
  const auto& state = *known_.state;
  msg::vip_setup out;
  const bool member = known_.has_members() && !known_.members().removed && !known_.told_out &&
                      !known_.members().members.empty() && !known_.join;
  const auto pair = place_in_pair();
  if (member && (state.consensus_enabled || pair) && !state.virt_addr.empty()) {
    out.cluster_id = to_string(known_.members().cluster);
    out.self = known_.own_raft_id();
    out.own_address = state.local_addr();
    for (const auto& one : known_.members().members) {
      out.members.emplace(to_string(one.id), known_.to_consensus_id(to_string(one.id)));
      const auto target = one.id != known_.members().self ? net::parse_host_port(one.address) : std::nullopt;
      if (!target)
        continue;
      for (const auto& ip : net::last_resolved(target->address, {})) // the guard must not wait for DNS
        out.targets.push_back(to_string(net::ip_endpoint{ip, target->port}));
    }
    out.root_keys = keys_for_tickets(state.roots, known_.records().trust.cut_below);
    if (!state.load_balanced) {
      out.managed = !state.virt_interface.empty() && (pair ? pair->carries : !state.observer) &&
                    hold_of(known_, config_).empty();
      out.cidr = state.virt_addr;
      out.interface = link_of_label(state.virt_interface);
      out.script = state.virt_interface_script;
      for (const auto& extra : state.extra_virt_addrs) {
        const auto link = known_.vip_interfaces.find(extra);
        if (link == known_.vip_interfaces.end())
          return; // own_addresses is about to find it
        out.extra.push_back({msg::virtual_ip::parse(extra).cidr, link->second});
      }
    }
  }
  if (told_ && *told_ == out)
    return;
  told_ = out;
  caf::anon_send(config_.vip, msg::setup_atom::value,
                 msg::vip_setup_ptr(std::make_shared<const msg::vip_setup>(std::move(out))));
}

void vip_calls::repeat() {
  if (told_)
    caf::anon_send(config_.vip, msg::setup_atom::value,
                   msg::vip_setup_ptr(std::make_shared<const msg::vip_setup>(*told_)));
}

} // namespace holdfast::cluster
