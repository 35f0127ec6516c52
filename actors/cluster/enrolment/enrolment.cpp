// Requirements: SEL-01, SEL-02, SEL-03, SEL-08, PRE-01, CFG-16.
#include "actors/cluster/enrolment/enrolment.hpp"

#include "actors/cluster/enrolment/reach_trial.hpp"
#include "actors/cluster/operation/dissolution.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/cluster/upkeep/cluster_certificate.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "net/address.hpp"
#include "nodefiles/founding.hpp"
#include "nodefiles/vip_interface.hpp"
#include "store/enrolment_state.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <cassert>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

/// Empty when the address can be listened on right now.
std::string try_listen(const boost::asio::any_io_executor& executor, const std::string& address) {
  std::string why;
  const auto at = net::parse_address(address, why);
  if (!at)
    return why;
  boost::system::error_code error;
  const auto ip = boost::asio::ip::make_address(at->ip, error);
  if (error)
    return error.message();
  const boost::asio::ip::tcp::endpoint endpoint(ip, at->port);
  boost::asio::ip::tcp::acceptor trial(executor);
  trial.open(endpoint.protocol(), error);
  if (!error)
    trial.set_option(boost::asio::socket_base::reuse_address(true), error);
  if (!error)
    trial.bind(endpoint, error);
  if (!error)
    trial.listen(1, error);
  return error ? error.message() : std::string();
}

/// Long enough for a repeated request to get the outcome of the first one.
constexpr auto enrolment_wait = std::chrono::seconds(50);
constexpr auto vote_limit = std::chrono::seconds(30);

/// Identifies the ticket; empty without one.
std::string ticket_of(const msg::enrol_node& call) {
  return call.ticket ? call.ticket->id + "|" + call.ticket->secret : std::string();
}

/// What a ticket keeps from the operator's machine stays here.
msg::cluster_answer finished(const msg::ha_state& state, const std::string& ticket) {
  return msg::cluster_answer::of(
      msg::node_settings{state, ticket.empty() ? msg::secrets::keep : msg::secrets::blank});
}

msg::cluster_answer unconfirmed(const msg::ha_state& state) {
  return refused(outcome::unavailable,
                 "According to its own settings this node, " + state.consensus_id +
                     ", is a member of the cluster " + state.ha_id +
                     " already, but no other member confirms it: start the others and repeat the command, or "
                     "remove this node there (holdfast system ha remove) and enroll it again");
}

} // namespace

/// Links and addresses as they are now, and whether the guard has what a virtual address needs.
awaitable<enrolment_ground> enrolment::ground() {
  enrolment_ground out;
  const auto host = std::make_shared<host_facts>();
  auto look = [host]() -> io_error {
    *host = host_facts::collect();
    return {};
  };
  co_await files_.run(std::move(look));
  out.host = *host;
  if (config_.vip) {
    const auto asked =
        co_await config_.ask->ask(config_.vip, std::chrono::milliseconds(800), msg::status_atom::value);
    if (!asked)
      out.vip_missing = "a responsive guard";
    else if (!asked.value->guard_ready)
      out.vip_missing = asked.value->guard_missing.empty() ? "a running guard" : asked.value->guard_missing;
  }
  out.current = without_inferred_url(*known_.state, config_);
  out.drp_id = config_.drp_id;
  out.members = known_.has_members() ? known_.members().members.size() : 1;
  out.removed = known_.members().removed || known_.told_out;
  // With ip_nonlocal_bind any address can be bound, but the next start would wait for it.
  out.can_bind = [host](const std::string& ip) { return host->has_address(ip) && net::can_bind(ip); };
  co_return out;
}

awaitable<std::string> enrolment::script_defect(std::string path) {
  if (!config_.vip || !path.starts_with('/'))
    co_return std::string{};
  const auto asked =
      co_await config_.ask->ask(config_.vip, std::chrono::seconds(2), msg::script_atom::value, path);
  co_return asked ? *asked.value : "cannot be checked: " + asked.error;
}

awaitable<std::string> enrolment::owner_of(msg::ha_state state) {
  if (!config_.vip || state.load_balanced)
    co_return std::string{};
  const auto asked = co_await config_.ask->ask(config_.vip, std::chrono::seconds(3), msg::owner_atom::value,
                                               state.virt_addr, state.virt_interface);
  co_return asked ? *asked.value : std::string{};
}

/// A mistyped address would take another server off the network, and nobody would be told.
awaitable<std::string> enrolment::in_use(msg::ha_state state, std::string address) {
  if (address != state.virt_addr) {
    const auto here = co_await ground();
    const auto vip = msg::virtual_ip::parse(address);
    const auto link = interface_for(here.host, vip, state);
    state.virt_addr = vip.cidr;
    state.virt_interface = link ? *link : state.virt_interface;
  }
  const auto owner = co_await owner_of(state);
  if (owner.empty())
    co_return std::string{};
  co_return state.virt_addr + " is in use: the host with the MAC " + owner + " responds to it on " +
      state.virt_interface;
}

awaitable<std::string> enrolment::check_founder(const msg::ha_state& next, const msg::enrol_node& call,
                                                const std::string& force_option) {
  if (!config_.join_token_file.empty())
    co_return "This node is set to join a cluster, so it creates none: remove RS_HA_JOIN_TOKEN_FILE and "
              "restart it first";
  if (call.force)
    co_return std::string{};
  if (!config_.formation.peers.empty() && !call.unattended)
    co_return "This node forms a cluster with RS_HA_PEERS by itself, and holdfast status says what it waits for. "
              "If none of those peers can be a member of a cluster, add " + force_option;
  for (const auto& address : msg::all_virt_addrs(next)) {
    const auto used = co_await in_use(next, address);
    if (!used.empty())
      co_return "VirtAddr " + used +
          ". Choose a free address, or remove it from that host. To use it anyway, add " + force_option;
  }
  if (call.unattended) // this host may know its own name only as a loopback address
    co_return std::string{};
  const auto error = co_await try_api(config_.executor, next.api_url);
  co_return error.empty() ? error
                          : error + ". If only other hosts can reach that address, add " + force_option;
}

awaitable<msg::cluster_answer> enrolment::enrol(msg::enrol_node call) {
  const auto ticket = ticket_of(call);
  auto turn = co_await known_.commands.wait_for_turn(command_kind::enrolment, "with another enrolment",
                                                     enrolment_wait);
  if (!turn)
    co_return refused(outcome::conflict, known_.commands.describe_busy("This node"));
  auto out = co_await enrol_in_turn(std::move(call), "Force true");
  const auto undone = joins_.undone();
  turn.reset(); // the saved intent keeps other enrolments out from here on
  if (out.status != outcome::pending)
    co_return out;
  const std::function<bool()> settled = [this] { return !known_.is_enrolling(); };
  co_await runtime::wait_until(settled, vote_limit);
  if (joins_.undone() != undone) // the settings do not show it, because a removed node keeps its former ones
    co_return refused(outcome::unavailable,
                      std::string("The cluster did not admit this node, which is ") +
                          (known_.state->consensus_enabled ? "a removed member" : "standalone") +
                          " again with its old data: check the cluster, then repeat the command");
  out = finished(*known_.state, ticket);
  out.status = known_.join ? outcome::pending : outcome::done;
  co_return out;
}

awaitable<msg::cluster_answer> enrolment::enrol_in_turn(msg::enrol_node call, std::string force_option) {
  assert(known_.commands.runs(command_kind::enrolment));
  auto& posted = call.state;
  if (posted.consensus_addr.empty())
    posted.consensus_addr = known_.state->consensus_addr; // of --ha-consensus-addr (HST-13)
  if (net::is_ip(posted.consensus_addr) && posted.consensus_addr.find(':') == std::string::npos)
    posted.consensus_addr = to_string(net::ip_endpoint{posted.consensus_addr, config_.consensus_port});
  posted.consensus_addr = net::canonical_address(posted.consensus_addr);
  if (posted.bind_addr.empty() && posted.consensus_addr == known_.state->consensus_addr &&
      call.by_token.secret_hash.empty())
    posted.bind_addr = known_.state->bind_addr;
  if (posted.option_overrides.empty())
    posted.option_overrides = known_.state->option_overrides;
  if (!posted
           .consensus_enabled) // a joining node repeats the cluster's spelling, which older members compare as text
    posted.virt_addr = net::canonical_address(posted.virt_addr);
  if (known_.join) {
    const auto ticket = ticket_of(call);
    if ((ticket.empty() ? posted.consensus_enabled : ticket == used_ticket_) &&
        repeats_enrolment(posted, *known_.state, !ticket.empty()))
      co_return msg::cluster_answer{outcome::pending};
    co_return refused(outcome::conflict,
                      "This node is busy with another enrolment: wait for it to finish, then check ha state");
  }
  if (node_.is_restarting()) // a new restart plan would replace the one that restores the old data
    co_return refused(outcome::unavailable, "This node is still reopening its log: try again in a moment");
  const std::shared_ptr<void> restore_links(nullptr, [this](void*) { known_.links_off = false; });
  co_return co_await enrol_anew(std::move(call), std::move(force_option));
}

awaitable<msg::cluster_answer> enrolment::enrol_anew(msg::enrol_node call, std::string force_option) {
  auto& posted = call.state;
  const auto ticket = ticket_of(call);
  auto here = co_await ground();
  here.current = state_to_enrol(*known_.state, posted, config_);
  const bool inside = here.current.consensus_enabled && !here.removed;
  auto word = membership::removed;
  if (inside) {
    word = co_await ask_membership();
    here.removed = word == membership::removed;
    known_.told_out = known_.told_out || here.removed;
  }
  const bool member = inside && !here.removed;
  const bool used = !ticket.empty() && ticket == used_ticket_; // it works once
  if (member && used && repeats_enrolment(posted, here.current, true))
    co_return word == membership::member ? finished(*known_.state, ticket) : unconfirmed(*known_.state);
  std::string bad_ticket;
  if (!ticket.empty())
    bad_ticket = co_await tickets_.use(*call.ticket, posted);
  if (!bad_ticket.empty())
    co_return refused(outcome::bad_peer, "The join ticket could not be used: " + bad_ticket);
  const bool to_own_cluster = member && posted.consensus_enabled && posted.ha_id == here.current.ha_id &&
                              repeats_enrolment(posted, here.current, true);
  if (to_own_cluster && word == membership::unknown) {
    auto renewed = co_await renew(posted, ticket);
    if (renewed)
      co_return std::move(*renewed);
    here.removed = known_.told_out = true;
  }
  if (member && !here.removed && repeats_enrolment(posted, here.current, false))
    co_return word == membership::member ? finished(*known_.state, ticket) : unconfirmed(*known_.state);
  const bool joins = posted.consensus_enabled;
  // The address is to answer for the node that asks to come back, and an undone join may still hold it.
  known_.links_off = joins && here.removed;
  bool released = true;
  if (known_.links_off || !known_.state->consensus_enabled)
    released = co_await links_.drop();
  if (!released)
    co_return refused(outcome::unavailable,
                      "This node's links actor does not respond: try again in a moment");
  here.script_defect = co_await script_defect(posted.virt_interface_script);
  const auto problem = try_listen(config_.executor, posted.local_addr());
  const auto reasons = joins ? refuse_join(posted, here) : refuse_bootstrap(posted, here);
  if (!reasons.empty())
    co_return refused(joins || !known_.state->consensus_enabled ? outcome::invalid : outcome::conflict,
                      reasons);
  if (!problem.empty())
    co_return refused(outcome::invalid, "ConsensusAddr " + posted.consensus_addr +
                                            " cannot be listened on: " + problem +
                                            ": free the port or choose another");
  auto obstacle = config_.listen_for(posted); // undone by own_addresses if the enrolment fails
  const auto next = enrolled_state(here.current, posted, config_.api_port);
  if (obstacle.empty() && !joins)
    obstacle = co_await check_founder(next, call, force_option);
  if (!obstacle.empty())
    co_return refused(outcome::invalid, obstacle);
  msg::cluster_answer out;
  if (joins)
    out = co_await joins_.enter_cluster(std::move(posted), call.by_token);
  else
    out = co_await found(std::move(posted), call.unattended && config_.formation.peers.size() > 1);
  if (!ticket.empty() && out.ok()) {
    used_ticket_ = ticket;
    out.body = finished(*known_.state, ticket).body;
  }
  co_return out;
}

awaitable<std::optional<msg::cluster_answer>> enrolment::renew(msg::ha_state posted, std::string ticket) {
  auto out = co_await joins_.renew(std::move(posted));
  if (out.status == outcome::not_found)
    co_return std::nullopt;
  if (!out.ok()) {
    msg::log_line("member_not_renewed")
        .with("reason", out.messages.empty() ? "" : out.messages.front())
        .warn();
    co_return unconfirmed(*known_.state);
  }
  if (!ticket.empty())
    used_ticket_ = ticket;
  co_return finished(*known_.state, ticket);
}

/// A node may ask to come back before it heard that it was removed, and its data may be older than it knows:
/// the active of its cluster decides, and without it whoever is linked with this node or counts it in.
awaitable<enrolment::membership> enrolment::ask_membership() {
  const auto self = known_.own_raft_id();
  const auto members = known_.members();
  const bool alone = members.members.size() == 1 && members.members.front().id == members.self;
  if ((alone && !known_.copied) || known_.role.holds_activation()) // a majority stands behind the active
    co_return membership::member;
  const msg::member_request request = msg::get_membership{self};
  const auto known = known_.records().members;
  bool counted =
      std::any_of(known_.link_up.begin(), known_.link_up.end(), [](const auto& link) { return link.second; });
  for (const auto& [id, record] : known) {
    if (id == known_.state->consensus_id)
      continue;
    const auto answer = co_await others_.ask(record, request, std::chrono::seconds(2));
    const auto* reply = answer.get<msg::membership_reply>();
    if (!reply)
      continue;
    if (reply->active)
      co_return reply->member ? membership::member : membership::removed;
    counted = counted || reply->member;
  }
  co_return counted ? membership::member : membership::unknown;
}

/// One transaction makes the cluster; what follows it is completed by the next start if this one ends here.
awaitable<msg::cluster_answer> enrolment::found(msg::ha_state posted, bool awaits_peers) {
  const auto before = co_await node_.status_for_command();
  if (!before.holds_activation() || !known_.has_members())
    co_return refused(outcome::unavailable, "This node does not serve writes yet: try again in a moment");
  auto allowed = co_await entitlement_.allowed(posted.ha_id, std::nullopt); // LIC-02
  if (!allowed.ok())
    co_return allowed;
  const auto gate = co_await node_.open_gate(); // a new cluster begins with the newest format
  if (gate.status != msg::write_status::applied)
    co_return refused(outcome::unavailable, "This node's log could not be moved to the newest format (" +
                                                gate.reason + "): try again in a moment");
  const auto view = co_await node_.view(msg::consistency::local);
  const auto members = known_.members();
  if (!view || !known_.has_members())
    co_return refused(outcome::unavailable, "This node's store does not respond: try again in a moment");
  const auto next = founded_state(posted, dissolved_roots(*view));
  const auto guard = known_.changing_identity;
  auto written = co_await write_founding(next, members.cluster, awaits_peers);
  if (!written.ok())
    co_return written;
  co_return co_await settle_founding(next, members.self);
}

/// What the operator's settings make of this node's own state, with the first root and token of the cluster.
msg::ha_state enrolment::founded_state(const msg::ha_state& posted,
                                       const std::vector<msg::trust_root>& earlier) const {
  auto next = enrolled_state(state_to_enrol(*known_.state, posted, config_), posted, config_.api_port);
  // HST-10: the address clients use.
  next.active_uri = net::https_url(net::without_prefix(posted.virt_addr), config_.api_port);
  next.consensus_join = next.api_url;
  const auto cluster = to_string(known_.members().cluster);
  // The standbys of a pair go on streaming, so they must believe what this node shows from now on (SYN-17).
  if (!msg::synchronous(*known_.state) || next.roots.empty())
    next.roots = {net::first_root(cluster, {known_.state->roots, known_.records().roots, earlier})}; // TLS-13
  next.token = net::random_hex(32);
  next.passive = false;
  return next;
}

awaitable<msg::cluster_answer> enrolment::write_founding(const msg::ha_state& next,
                                                         raft::cluster_id cluster_id, bool awaits_peers) {
  const auto old = *known_.state;
  const auto view = co_await node_.view(msg::consistency::local);
  if (!view)
    co_return refused(outcome::unavailable, "This node's store does not respond: try again in a moment");
  // First what no log tells again: should this process end now, the next start completes the rest.
  auto local = old;
  local.consensus_addr = next.consensus_addr;
  local.bind_addr = next.bind_addr;
  local.option_overrides = next.option_overrides;
  local.virt_interface = next.virt_interface;
  local.virt_interface_script = next.virt_interface_script;
  local.observer = next.observer;
  local.roots = next.roots; // the log has their keys sealed, for whoever holds one of them
  if (const auto error = co_await files_.keep_state(std::move(local)); !error.empty())
    co_return refused(outcome::unavailable, "The settings of this node could not be saved: " + error);
  auto tx = founding_transaction(next, to_string(cluster_id), config_.hostname, record_of(next, known_, config_),
                                 {.awaits_peers = awaits_peers});
  const auto& global = known_.records().global;
  const bool of_pair = global && !global->consensus_enabled; // its record becomes the cluster's
  tx.preconditions.push_back({std::string(msg::cluster_prefix),
                              std::string(msg::global_key),
                              of_pair ? msg::expectation::exists : msg::expectation::absent,
                              {}});
  add_founding_certificates(tx, *view, config_.node_certificate(), msg::synchronous(old));
  const auto written = co_await node_.write(std::move(tx));
  if (written.status == msg::write_status::applied)
    co_return msg::cluster_answer{};
  const bool unknown = written.status == msg::write_status::unknown;
  if (!unknown)
    co_await files_.keep_state(old);
  co_return refused(unknown ? outcome::unknown : outcome::unavailable,
                    "The cluster's settings could not be written (" + written.reason +
                        "): check the state, then repeat the command");
}

awaitable<msg::cluster_answer> enrolment::settle_founding(msg::ha_state next, raft::node_id self) {
  raft::membership_change change;
  change.kind = raft::change_kind::set_address;
  change.id = self;
  change.address = next.consensus_addr;
  const auto moved = co_await node_.change_members(change);
  if (const auto error = co_await files_.keep_state(std::move(next)); !error.empty())
    co_return refused(outcome::unknown, "The cluster exists, but this node could not save its state: " + error +
                                            ": repair the disk and restart the daemon");
  if (const auto error = co_await links_.set_up(); !error.empty())
    co_return refused(outcome::unknown, "The cluster exists, but may not listen on its consensus address: " + error +
                                            ": see holdfast status");
  if (!moved.done)
    msg::log_line("own_address_not_set").with("reason", moved.reason).warn();
  msg::log_line("cluster_founded")
      .with("ha_id", known_.state->ha_id)
      .with("consensus_addr", known_.state->consensus_addr)
      .info();
  co_return msg::cluster_answer::of(msg::node_settings{*known_.state, msg::secrets::keep});
}

} // namespace holdfast::cluster
