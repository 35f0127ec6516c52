#include "actors/cluster/operation/address_change.hpp"

#include "actors/cluster/own_record.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

namespace holdfast::cluster {

using boost::asio::awaitable;

namespace {

constexpr std::chrono::seconds carry_answer_limit{3};
constexpr std::chrono::seconds address_change_limit{45}; ///< what the active may take

} // namespace

awaitable<msg::cluster_answer> address_change::judge(std::string address) {
  const auto here = co_await enrols_.ground();
  auto reasons = refuse_address(address, here);
  co_return reasons.empty() ? msg::cluster_answer{} : refused(outcome::invalid, std::move(reasons));
}

/// Members without a vote are asked too: a guard takes the address off its host, also when that is the host's own.
awaitable<std::vector<std::string>> address_change::objections(std::string address, bool force) {
  std::vector<std::string> out;
  const msg::member_request request = msg::check_address{address};
  const auto members = known_.records.members;
  for (const auto& [id, record] : members) {
    msg::cluster_answer told;
    if (id == known_.state->consensus_id)
      told = co_await judge(address);
    else
      told = co_await others_.ask(record, request, carry_answer_limit);
    if (told.status == outcome::invalid) {
      for (const auto& reason : told.messages)
        out.push_back(name_of_member(id, known_, config_) + " cannot hold the address: " + reason);
    } else if (!told.ok()) {
      out.push_back(
          name_of_member(id, known_, config_) +
          " did not confirm that it can hold the address: start it, upgrade it, or remove it first");
    }
  }
  auto wanted = *known_.state;
  const bool same_host = net::same_ip(net::without_prefix(wanted.virt_addr), net::without_prefix(address));
  wanted.virt_addr = address;
  if (!out.empty() || force || same_host)
    co_return out;
  const auto owner = co_await enrols_.owner_of(wanted);
  if (!owner.empty())
    out.push_back(address + " is in use: the host with the MAC " + owner + " responds to it on " +
                  wanted.virt_interface +
                  ". Choose a free address, or repeat with ?force=true to use it anyway");
  co_return out;
}

awaitable<msg::cluster_answer> address_change::change(msg::change_address call) {
  call.address = net::canonical_address(call.address);
  if (!known_.state->consensus_enabled || !known_.records.global)
    co_return refused(outcome::conflict,
                      config_.name + " is not in a cluster: set the virtual IP when you enroll it");
  if (const auto reasons = refuse_address_form(call.address, known_.state->load_balanced); !reasons.empty())
    co_return refused(outcome::invalid, reasons);
  const auto raw = co_await node_.status_for_command();
  if (raw.active_id.empty() || raw.active_id != raw.node_id)
    co_return co_await others_.relay(call, address_change_limit);
  if (known_.records.has_standbys)
    co_return refused(outcome::conflict,
                      "Standbys follow this cluster at its address: enroll or remove them first");
  const auto closed = gate_.keep_newcomers_out();
  if (!closed || !known_.records.global)
    co_return refused(outcome::conflict, std::string(format_gate::busy_text));
  const auto before = known_.records.global->virt_addr;
  auto out = msg::cluster_answer::of(msg::changed_address{call.address, before});
  if (net::same_address(before, call.address))
    co_return out;
  auto reasons = co_await objections(call.address, call.force);
  if (!reasons.empty())
    co_return refused(outcome::invalid, std::move(reasons));
  std::function<void(msg::global_record&)> move_it = [&call](msg::global_record& global) {
    global.virt_addr = call.address;
  };
  const auto written = co_await gate_.change_global(std::move(move_it), call.principal);
  if (written.status == msg::write_status::unknown)
    co_return refused(outcome::unknown, "It is not known whether the address was changed (" + written.reason +
                                            "): it is safe to repeat the command");
  if (written.status != msg::write_status::applied)
    co_return refused(outcome::unavailable,
                      "The address was not changed (" + written.reason + "): try again in a moment");
  msg::log_line("address_changed")
      .with("from", before)
      .with("to", call.address)
      .with("principal", call.principal)
      .with("index", written.index)
      .journal("The virtual IP is " + call.address + " now; it was " + before + ".")
      .info();
  co_return out;
}

} // namespace holdfast::cluster
