#include "actors/cluster/formation/formation.hpp"

#include "actors/runtime/tasks.hpp"
#include "crypto/random.hpp"
#include "net/resolver.hpp"
#include "nodefiles/renumbering.hpp"
#include "store/enrolment_state.hpp"
#include "util/log_line.hpp"

#include <fmt/ranges.h>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

formation::formation(const cluster_tools& with, enrolment& enrols, node_setup& setup, life_cycle& life,
                     join_tokens& tokens, member_commands& removes)
    : cluster_part(with), enrols_(enrols), setup_(setup), life_(life), exchange_(with),
      admission_(with, exchange_, tokens, removes), watch_(with, exchange_, [this] { return own_status(); }) {
  if (config_.formation.peers.empty())
    return;
  instance_ = net::random_hex(8);
  // A founder needs an entitlement, which a client must be able to upload.
  known_.forming = (!known_.state->consensus_enabled || known_.join) && !msg::synchronous(*known_.state) &&
                   !config_.issuer;
  if (!(known_.forming || known_.state->consensus_enabled) || !config_.routing || config_.routing->get())
    return;
  auto view = std::make_shared<msg::routing_view>(); // the ports open before the first routes are derived
  view->forming = known_.forming;
  view->clustered = !known_.forming; // its cluster may be on hold
  view->self_id = known_.state->consensus_id;
  config_.routing->set(std::move(view));
}

awaitable<void> formation::run() {
  // A node that has been removed or dissolved stays out of a cluster until it is wiped or restarted.
  bool was_member = false;
  for (auto pause = 100ms;; pause = std::min(2 * pause, 2000ms)) {
    was_member = was_member || (known_.state->consensus_enabled && !known_.is_enrolling());
    std::string trouble;
    try {
      trouble = co_await exchange_.load_secret();
      co_await admission_.revoke_earlier_tokens();
      if (!was_member)
        co_await read_store();
      else if (!self_)
        co_await find_self(); // other hosts join only through a member that knows its name
      if (trouble.empty() && !was_member)
        trouble = co_await take_step();
      else if (trouble.empty() && stage() == peer_stage::member)
        trouble = co_await admission_.check_secret();
    } catch (const std::exception& error) {
      runtime::rethrow_cancellation(error);
      trouble = error.what();
    }
    known_.forming = known_.forming && !was_member;
    known_.has_cluster_to_join = known_.has_cluster_to_join == true && !was_member;
    trouble_ = was_member ? "" : trouble;
    msg::log_line("formation_waiting").track(trouble_);
    msg::log_line("shared_secret_unusable").track(was_member ? trouble : "");
    co_await runtime::sleep_for(pause);
  }
}

awaitable<void> formation::read_store() {
  if (known_.state->consensus_enabled || known_.is_enrolling() || msg::synchronous(*known_.state))
    co_return;
  const auto view = co_await node_.view(msg::consistency::linear);
  if (!view || known_.state->consensus_enabled || known_.is_enrolling())
    co_return;
  // Roots remain from an interrupted founding, which only this node may complete.
  has_data_ = config_.life_cycle_memory->restored || !known_.state->roots.empty() ||
              !config_.user_data(*view).empty();
  known_.forming = known_.forming && !*has_data_;
}

std::string_view formation::stage() const {
  const auto& global = known_.records().global;
  if (known_.is_enrolling())
    return peer_stage::joining;
  if (known_.state->consensus_enabled)
    return life_.is_removed() ? peer_stage::removed : peer_stage::member;
  if (msg::synchronous(*known_.state))
    return peer_stage::paired;
  if (!has_data_ || (global && global->consensus_enabled)) // ha-state.json is about to follow the log
    return peer_stage::starting;
  return *has_data_ ? peer_stage::has_data : peer_stage::empty;
}

msg::node_options formation::own_options() const {
  const auto& own = self_.value();
  return {.address = known_.state->local_addr().empty() ? own.bind_ip : "", .advertise = own.advertise};
}

msg::peer_status formation::own_status() const {
  msg::peer_status out{.instance = instance_,
                       .stage = std::string(stage()),
                       .settings = formation_digest(config_.formation.peers, *known_.state),
                       .observer = known_.state->observer,
                       .founding = founding_,
                       .may_found_empty = config_.formation.may_found_empty,
                       .trouble = trouble_,
                       .option_address = config_.formation.address,
                       .cluster_name = config_.formation.name};
  if (self_) {
    const auto local = net::parse_endpoint(known_.state->local_addr());
    const auto address = net::parse_host_port(self_->advertise, local ? local->port : config_.consensus_port);
    out.peer = self_->peer;
    out.address = address ? to_string(*address) : "";
  }
  if (out.stage != peer_stage::member)
    return out;
  if (!known_.has_members()) {
    out.stage = peer_stage::starting;
    return out;
  }
  out.cluster_id = to_string(known_.members().cluster);
  out.address = known_.state->consensus_addr;
  out.cluster_name = known_.state->ha_id;
  out.cluster_addresses = msg::all_virt_addrs(*known_.state);
  if (const auto& global = known_.records().global; global && global->cluster_id == out.cluster_id)
    out.recovered_from = global->recovered_from;
  out.active = admission_.is_active();
  if (!known_.role.active.is_nil() && !known_.role.leader_silent)
    out.active_url = known_.api_url_of(to_string(known_.role.active));
  return out;
}

awaitable<std::string> formation::find_self() {
  std::vector<resolved_peer> peers;
  for (const auto& entry : config_.formation.peers) {
    auto ips = co_await net::resolve_host(entry.address, "");
    peers.push_back({entry, std::move(ips)});
  }
  const auto here = co_await enrols_.ground();
  const auto& state = *known_.state;
  own_address_options own{std::string(net::without_port(state.local_addr())), config_.advertise,
                          config_.api_port, std::string(net::without_prefix(state.virt_addr))};
  for (const auto& option : {config_.listen_ip, config_.static_ip}) {
    // The package sets 127.0.0.1 only to keep a new node off the network.
    const bool meant = option != "127.0.0.1" ||
                       std::ranges::count(config_.formation.peers, option, &net::ip_endpoint::address) > 0;
    if (own.bind_ip.empty() && meant && here.host.has_address(option))
      own.bind_ip = option;
  }
  const auto found = find_own_entry(peers, own, here.host);
  self_ = found ? std::optional(*found) : std::nullopt;
  co_return found ? std::string() : found.error();
}

awaitable<std::vector<polled_peer>> formation::poll() {
  std::vector<polled_peer> out;
  for (const auto& entry : config_.formation.peers) {
    if (self_ && to_string(entry) == self_->peer)
      continue;
    auto response = co_await exchange_.ask(net::https_url(entry.address, entry.port), false);
    out.push_back({to_string(entry), std::move(response)});
  }
  co_return out;
}

awaitable<std::string> formation::take_step() {
  if (stage() == peer_stage::paired)
    co_return "This node belongs to a pair, so RS_HA_PEERS has no effect: convert the pair, or remove that";
  if (auto unknown = co_await find_self(); !unknown.empty())
    co_return unknown;
  const auto is_ready = [this] { return stage() == peer_stage::empty || stage() == peer_stage::has_data; };
  std::vector<polled_peer> others;
  if (is_ready())
    others = co_await poll();
  if (!is_ready())
    co_return std::string();
  known_.has_cluster_to_join =
      known_.has_cluster_to_join == true || std::ranges::any_of(others, [](const polled_peer& one) {
        return one.response && one.response->stage == peer_stage::member;
      });
  auto step = plan_formation(own_status(), others);
  if (step.what == formation_step::action::found)
    co_return co_await found_cluster();
  if (step.what == formation_step::action::join)
    co_return co_await join_cluster(std::move(step));
  co_return step.detail;
}

awaitable<std::string> formation::found_cluster() {
  founding_ = true;
  const std::shared_ptr<void> withdraw(nullptr, [this](void*) { founding_ = false; });
  const auto before = own_status();
  const auto first = co_await poll();
  const auto second = co_await poll();
  if (own_status() != before || !are_polls_equal(first, second) ||
      plan_formation(before, second).what != formation_step::action::found)
    co_return "The peers changed while this node prepared to found the cluster; it asks them again";
  msg::init_cluster call{.node = own_options(), .unattended = true};
  if (known_.state->load_balanced)
    call.load_balancer = known_.state->virt_addr;
  else
    call.vips.push_back(known_.state->virt_addr);
  const auto out = co_await setup_.init(call);
  co_return out.ok() ? ""
                     : fmt::format("This node cannot found the cluster: {}", fmt::join(out.messages, "; "));
}

awaitable<std::string> formation::join_cluster(formation_step step) {
  const auto& active_url = step.detail;
  const auto active = co_await exchange_.ask(active_url, true);
  if (active && active->cluster_id != step.cluster_id)
    co_return "The host at " + active_url +
        " is not in the cluster that names it as its active member: check DNS";
  if (!active || active->token.empty())
    co_return "The active member at " + active_url +
        " does not admit this node: " + (active ? active->refusal : active.error());
  const msg::join_cluster call{.node = own_options(), .token = active->token};
  // The grant names the cluster that is really joined, also if its members run release 0.5.0, whose status does not.
  const node_setup::cluster_check check = [own = own_status(), &active](const msg::introduction& cluster) {
    auto granted = *active;
    granted.cluster_name = cluster.ha_id;
    granted.cluster_addresses = cluster.extra_virt_addrs.value_or(std::vector<std::string>());
    granted.cluster_addresses.insert(granted.cluster_addresses.begin(), cluster.virt_addr);
    const auto obstacle = obstacle_to_joining(own, granted);
    return obstacle.empty() ? obstacle : "its peers lead to " + obstacle;
  };
  const auto out = co_await setup_.join_with_token(call, check);
  co_return out.ok() ? ""
                     : fmt::format("This node cannot join the cluster: {}", fmt::join(out.messages, "; "));
}

awaitable<msg::cluster_answer> formation::answer(msg::query_peer call) {
  if (!exchange_.is_authentic(call))
    co_return refused(outcome::forbidden, std::string(other_secret_text));
  auto status = own_status();
  if (call.join) {
    const auto token = co_await admission_.admit();
    (token ? status.token : status.refusal) = token ? *token : token.error();
  }
  if (!exchange_.is_authentic(call))
    co_return refused(outcome::unavailable,
                      "the shared secret or the certificate of that host has just changed");
  co_return msg::cluster_answer::of(exchange_.reply_to(call, status));
}

} // namespace holdfast::cluster
