#include "actors/cluster/operation/own_addresses.hpp"

#include "actors/cluster/enrolment/reach_trial.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/tasks.hpp"
#include "net/resolver.hpp"
#include "nodefiles/vip_interface.hpp"
#include "util/error_table.hpp"
#include "util/json_fields.hpp"
#include "util/log_line.hpp"

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

constexpr const char* renumber_file = "renumber.json";

renumber_intent addresses_of(const msg::ha_state& state, std::string new_address = {}) {
  return {std::move(new_address), state.consensus_addr,   state.bind_addr,   state.api_url,
          state.virt_interface,   state.option_overrides, state.renumbering, state.virt_interface_script};
}

} // namespace

awaitable<msg::cluster_answer> own_addresses::renumber(msg::renumber_node call) {
  const auto turn =
      co_await known_.commands.wait_for_turn(command_kind::settings, "changing an address", turn_limit);
  if (!turn || known_.join)
    co_return refused(outcome::conflict, turn
                                             ? config_.name + " is still joining: try again when that is done"
                                             : known_.commands.describe_busy(config_.name));
  co_await resolve_intent();
  const auto here = co_await enrols_.ground();
  // A member without a quorum may have no records, and must be able to regain it.
  if (const auto why = needs_setup_format(*known_.state, known_.records(), "changing addresses");
      !why.empty() && (known_.records().global || !call.advertise.empty()))
    co_return refused(outcome::conflict, why);
  const auto before = *known_.state;
  auto next = plan_renumbering(before, call, known_.seeds, here.host);
  if (!next)
    co_return refused(outcome::invalid, next.error());
  const auto script = call.script.value_or("");
  const auto defect = co_await enrols_.script_defect(script);
  if (!defect.empty())
    co_return refused(outcome::invalid, "The script " + script + " " + defect);
  next->api_url = advertised_api_url(*next, config_.static_ip, config_.api_port);
  const bool site = !next->renumbering.empty(); // its rules in ha-state.json are its intent
  const auto old = addresses_of(before, next->consensus_addr);
  const auto wanted = addresses_of(*next);
  const auto intent = site ? std::nullopt : std::optional(old); // g++ 12 frees it twice within a co_await
  auto error = co_await save_intent(intent);
  if (!error.empty())
    co_return refused(outcome::unavailable, "Nothing was changed: " + error + ": check the disk");
  // known_.link_up can still list a member that has just stopped.
  const auto links = co_await config_.ask->ask(config_.links, 500ms, msg::status_atom::value);
  auto linked = known_.link_up;
  for (const auto& row : links ? *links.value : std::vector<msg::link_row>())
    linked[row.peer] = row.up;
  error = co_await apply(wanted);
  const bool applied = error.empty();
  if (applied && !site)
    error = co_await check_reachable(linked);
  const std::function<bool()> recorded = [this] { return is_recorded(); };
  if (error.empty())
    co_await runtime::wait_until(recorded, site ? 3s : 10s);
  if (error.empty() && !is_recorded())
    error = "The cluster did not record the new address of " + config_.name +
            ": check the firewall and holdfast status";
  if (!error.empty() && !(site && applied)) {
    if (applied && !here.host.has_address(net::without_port(before.local_addr())))
      co_return refused(outcome::unknown, error + ". The new address is saved, because the old one is gone");
    const auto undone = co_await apply(old);
    co_return refused(undone.empty() ? outcome::invalid : outcome::unknown,
                      error + (undone.empty() ? ". The old address is in use again"
                                              : ". The old address failed too: " + undone +
                                                    ": check ha state, then repeat the command"));
  }
  co_await save_intent(std::nullopt);
  msg::log_line("renumbered")
      .with("from", before.consensus_addr)
      .with("to", next->consensus_addr)
      .journal("This member's address is " + next->consensus_addr + ".")
      .info();
  co_return report_setup(known_, config_,
                         error.empty() ? "" : "saved; run the same command on the other members");
}

awaitable<std::string> own_addresses::save_intent(std::optional<renumber_intent> intent) {
  auto work = [folder = config_.base_root + "/raft", &intent] {
    if (intent)
      return write_atomically(real_files(), folder, renumber_file, json::encode(*intent));
    const auto error = remove_state_file(real_files(), folder + "/" + renumber_file);
    return error.empty() ? sync_state_directory(real_files(), folder) : error;
  };
  auto error = co_await files_.run(std::move(work));
  may_have_intent_ = intent || !error.empty();
  co_return error;
}

/// The change stays if the cluster has recorded it, or if the host has lost the old one. The caller has the turn.
awaitable<void> own_addresses::resolve_intent() {
  if (!may_have_intent_ || !known_.has_members())
    co_return;
  std::optional<std::string> text;
  auto load = [path = config_.base_root + "/raft/" + renumber_file, &text] {
    io_error error;
    text = read_state_file(real_files(), path, std::size_t{1} << 20, error);
    return error;
  };
  co_await files_.run(std::move(load));
  may_have_intent_ = text.has_value();
  if (!text)
    co_return;
  const auto old = json::decode<renumber_intent>(*text).value_or(renumber_intent());
  const auto here = co_await enrols_.ground();
  if (old.new_address == known_.state->consensus_addr && !is_recorded() &&
      here.host.has_address(net::without_port(old.bind_addr.empty() ? old.consensus_addr : old.bind_addr))) {
    const auto error = co_await apply(old);
    msg::log_line("renumbering_undone")
        .with("address", old.consensus_addr)
        .with("error", error)
        .journal("An interrupted renumbering was undone: this member's address is " + old.consensus_addr +
                 ".")
        .warn();
  }
  if (!files_.unsaved())
    co_await save_intent(std::nullopt);
}

awaitable<std::string> own_addresses::apply(const renumber_intent& addresses) {
  auto next = *known_.state; // its trust may have changed meanwhile
  next.consensus_addr = addresses.consensus_addr;
  next.bind_addr = addresses.bind_addr;
  next.api_url = addresses.api_url;
  next.virt_interface = addresses.virt_interface;
  next.option_overrides = addresses.option_overrides;
  next.renumbering = addresses.renumbering;
  next.virt_interface_script = addresses.script.value_or(next.virt_interface_script);
  auto error = config_.listen_for(next);
  if (error.empty())
    error = co_await files_.keep_state(next);
  if (error.empty())
    error = co_await links_.set_up();
  links_.tell_members();
  co_return error;
}

bool own_addresses::is_recorded() const {
  const auto& state = *known_.state;
  const auto* record = known_.records().by_raft_id(known_.own_raft_id());
  return record != nullptr && record->api_url == state.api_url &&
         record->virt_interface == state.virt_interface &&
         record->virt_interface_script == state.virt_interface_script &&
         std::ranges::any_of(known_.members().members, [&](const msg::member_info& one) {
           return one.id == known_.members().self && net::same_address(one.address, state.consensus_addr);
         });
}

awaitable<std::string> own_addresses::check_reachable(std::map<std::string, bool> linked) {
  const auto state = known_.state;
  const msg::member_request request =
      msg::check_reach{known_.own_raft_id(), state->consensus_addr, state->api_url};
  auto members = known_.records().members;
  members.erase(state->consensus_id);
  for (const auto& [id, record] : members) {
    const auto seen = co_await others_.ask(record, request, 7s);
    const bool was_up = linked.contains(record.raft_id) && linked.at(record.raft_id);
    if (seen.status == outcome::invalid || (!seen.ok() && was_up))
      co_return "Member " + record.name + " and " + state->consensus_addr +
          " cannot reach each other: " + seen.messages.front() +
          (seen.status == outcome::invalid ? "" : network_advice);
  }
  co_return std::string();
}

bool own_addresses::changes_subnet(const std::string& address) const {
  const auto& state = *known_.state;
  return state.consensus_enabled && !state.load_balanced && !state.observer && !known_.is_enrolling() &&
         !state.virt_addr.empty() && address != state.virt_addr &&
         !net::share_subnet(state.virt_addr, address);
}

awaitable<host_facts> own_addresses::host() {
  auto here = co_await enrols_.ground();
  co_return std::move(here.host);
}

awaitable<void> own_addresses::follow_first_vip() {
  const auto state = known_.state;
  const bool holds = state->consensus_enabled && !state->load_balanced && !state->observer;
  // An interface that was chosen for this subnet stays, also while it is missing or has no address yet.
  if (!holds || known_.is_enrolling() || first_vip_.empty() ||
      net::share_subnet(first_vip_, state->virt_addr))
    first_vip_ = holds && !known_.is_enrolling() ? state->virt_addr : std::string();
  if (first_vip_.empty() || first_vip_ == state->virt_addr || !known_.commands.is_idle() ||
      runtime::clock::now() < next_first_search_)
    co_return;
  const auto here = co_await enrols_.ground();
  if (known_.closed || known_.state != state)
    co_return;
  const auto link = interface_of_first(here.host, *state, state->virt_addr);
  if (link)
    first_vip_ = state->virt_addr;
  else
    next_first_search_ = runtime::clock::now() + 2s;
  if (!link || *link == state->virt_interface)
    co_return;
  auto next = *state;
  next.virt_interface = *link;
  co_await files_.keep_state(next); // upkeep repeats a write that fails
}

awaitable<void> own_addresses::find_interfaces() {
  const auto state = known_.state;
  const auto is_due = [this](const std::string& address) {
    return !known_.vip_interfaces.contains(address) || runtime::clock::now() >= next_search_;
  };
  if (std::ranges::none_of(state->extra_virt_addrs, is_due))
    co_return;
  next_search_ = runtime::clock::now() + 2s;
  const auto here = co_await enrols_.ground();
  for (const auto& address : state->extra_virt_addrs) {
    // While none fits, the last one stays, and the guard reports that it cannot hold the address there.
    auto& link =
        known_.vip_interfaces.try_emplace(address, link_of_label(state->virt_interface)).first->second;
    if (const auto found = interface_for(here.host, msg::virtual_ip::parse(address), *state))
      link = *found;
  }
}

awaitable<void> own_addresses::follow_name() {
  const auto state = known_.state;
  if (!state->consensus_enabled || state->bind_addr.empty() || !known_.commands.is_idle())
    co_return;
  const auto now = co_await host();
  if (now.has_address(net::without_port(state->bind_addr)))
    co_return;
  const auto resolved = co_await net::resolve_host(std::string(net::without_port(state->consensus_addr)), "");
  const auto turn = co_await known_.commands.wait_for_turn(command_kind::settings, "changing an address", 0s);
  auto next = *state;
  if (!turn || known_.state != state || known_.join || !follow_own_name(next, now, resolved))
    co_return;
  const auto wanted = addresses_of(next);
  const auto error = co_await apply(wanted);
  msg::log_line("address_not_followed").track(error);
  if (error.empty())
    msg::log_line("address_followed")
        .with("from", state->bind_addr)
        .with("to", next.bind_addr)
        .journal("This member's name " + next.consensus_addr + " now has the address " + next.bind_addr + ".")
        .info();
}

awaitable<void> own_addresses::check_script() {
  const auto state = known_.state;
  std::string trouble;
  if (!state->observer && !state->virt_interface_script.empty() && state->enabled) {
    const auto defect = co_await enrols_.script_defect(state->virt_interface_script);
    // A guard that is down has a finding of its own.
    if (!defect.empty() && !defect.starts_with("cannot be checked"))
      trouble = "its address script " + state->virt_interface_script + " " + defect;
  } else if (!state->observer && state->consensus_enabled) {
    for (const auto& [id, member] : known_.records().members) {
      if (id != state->consensus_id && !member.observer && !member.virt_interface_script.empty())
        trouble = "it has no address script, but " + member.name + " uses " + member.virt_interface_script;
    }
  }
  msg::log_line("address_script_missing").track(trouble);
}

awaitable<void> own_addresses::follow(msg::view_ptr view, const msg::consensus_status& status) {
  if (may_have_intent_ && known_.commands.is_idle()) {
    const auto turn =
        co_await known_.commands.wait_for_turn(command_kind::settings, "changing an address", 0s);
    co_await resolve_intent();
  }
  if (runtime::clock::now() >= next_host_check_) {
    next_host_check_ = runtime::clock::now() + 2s;
    co_await follow_name();
    co_await check_script();
  }
  if (!known_.commands.runs(command_kind::enrolment))
    msg::log_line("api_not_bound").track(config_.listen_for(*known_.state));
  co_await follow_first_vip();
  co_await find_interfaces();
  const auto rules = known_.state->renumbering;
  // An active member is known only once the log is applied up to the current term.
  if (rules.empty() || !view || status.active_id.empty() || !known_.records().global || !is_recorded())
    co_return;
  const auto is_old = [&rules](const std::string& address) {
    return !net::same_address(net::map_address(rules, address), address);
  };
  const auto has_old_url = [&](const auto& row) {
    return row.first != known_.state->consensus_id &&
           net::map_address(rules, row.second.api_url) != row.second.api_url;
  };
  if (std::ranges::any_of(msg::all_virt_addrs(*known_.records().global), is_old)) {
    std::function<void(msg::global_record&)> change = [&rules](msg::global_record& global) {
      auto addresses = msg::all_virt_addrs(global);
      for (auto& address : addresses)
        address = net::map_address(rules, address);
      msg::set_virt_addrs(global, addresses);
    };
    if (status.holds_activation())
      co_await gate_.change_global(std::move(change), "system");
  } else if (std::ranges::none_of(msg::read_cluster_facts(*view).members, has_old_url) &&
             std::ranges::none_of(known_.members().members, is_old, &msg::member_info::address)) {
    auto next = *known_.state;
    next.renumbering.clear();
    co_await files_.keep_state(next); // upkeep repeats a write that fails
  }
}

} // namespace holdfast::cluster
