#include "actors/cluster/formation/peer_watch.hpp"

#include "actors/cluster/commands/settings_plans.hpp"
#include "net/resolver.hpp"
#include "util/log_line.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

using kind = peer_problem::kind;

constexpr auto between_calm_queries = 10s;
/// A host that is joining, or settings that are being rolled out, need a moment.
constexpr auto problem_grace = 5s;

bool awaits_peers(const known_facts& known) {
  return known.state->consensus_enabled && known.records().global && known.records().global->awaits_peers;
}

void append_once(std::string& text, const std::string& part) {
  if (text.find(part) == std::string::npos)
    text += (text.empty() ? "" : "; ") + part;
}

} // namespace

std::string hold_of(const known_facts& known, const cluster_config& config) {
  if (!known.superseded_by.empty())
    return "this cluster has been replaced by the one that was recovered on " + known.superseded_by;
  if (awaits_peers(known))
    return "this cluster is new, and a majority of RS_HA_PEERS has yet to join it";
  // A lone founder that restarts is active before it has read whether it still waits.
  if (!config.formation.peers.empty() && known.state->consensus_enabled && !known.records().global &&
      known.role.holds_activation())
    return "this node has just started";
  return {};
}

peer_watch::peer_watch(const cluster_tools& with, peer_exchange& exchange,
                       std::function<msg::peer_status()> own_status)
    : cluster_part(with), exchange_(exchange), own_status_(std::move(own_status)) {
  for (const auto& entry : config_.formation.peers)
    rows_.push_back({.peer = {entry, {}}});
}

peer_standing peer_watch::standing_of(const row& one) const {
  const auto* member = find_listed_member(one.peer, known_.records());
  if (member == nullptr)
    return peer_standing::no_member;
  const bool is_self = member->consensus_id == known_.state->consensus_id;
  return is_self || known_.is_linked(member->raft_id) ? peer_standing::linked : peer_standing::unlinked;
}

awaitable<void> peer_watch::ask(std::size_t position) {
  auto& one = rows_.at(position);
  const bool calm = one.problem.what == kind::none && standing_of(one) == peer_standing::linked;
  if (own_status_().stage != peer_stage::member || !exchange_.has_secret() ||
      (calm && one.asked != runtime::clock::time_point() &&
       runtime::clock::now() - one.asked < between_calm_queries))
    co_return;
  one.asked = runtime::clock::now();
  const auto& entry = one.peer.entry;
  one.peer.ips = co_await net::resolve_host(entry.address, "");
  if (own_status_().peer == to_string(entry)) {
    one.last.reset();
    co_return;
  }
  auto response = co_await exchange_.ask(net::https_url(entry.address, entry.port), false);
  one.last = polled_peer{to_string(entry), std::move(response)};
  if (const auto own = own_status_(); own.stage == peer_stage::member)
    one.successor = successor_at(own, *one.last, std::move(one.successor));
  judge();
}

bool peer_watch::has_majority() const {
  std::set<std::string> voters;
  for (const auto& one : rows_) {
    const auto* record = find_listed_member(one.peer, known_.records());
    const auto is_voter = [record](const msg::member_info& member) {
      return member.votes && to_string(member.id) == record->raft_id;
    };
    if (record != nullptr && std::ranges::any_of(known_.members().members, is_voter))
      voters.insert(record->raft_id);
  }
  return rows_.size() <= 1 || voters.size() > rows_.size() / 2;
}

awaitable<bool> peer_watch::end_wait() {
  const auto view = co_await node_.view(msg::consistency::local);
  auto global = known_.records().global;
  if (!view || !global || !global->awaits_peers || known_.members().joint || !has_majority())
    co_return false;
  global->awaits_peers = false;
  auto tx = replace_global(*view, *global, "system");
  const auto written = co_await node_.write(std::move(tx));
  if (written.status != msg::write_status::applied)
    co_return false;
  msg::log_line("cluster_formed")
      .journal("A majority of the listed peers has joined, so the cluster serves clients.")
      .info();
  co_return true;
}

awaitable<bool> peer_watch::look() {
  bool ended = false;
  if (awaits_peers(known_) && known_.role.holds_activation() && !known_.is_enrolling())
    ended = co_await end_wait();
  if (!rows_.empty())
    judge();
  co_return ended;
}

void peer_watch::judge() {
  const auto own = own_status_();
  if (own.stage == peer_stage::starting) // while consensus restarts, what is known stands
    return;
  const bool member = own.stage == peer_stage::member;
  known_.superseded_by.clear();
  for (auto& one : rows_) {
    if (!member)
      one = {.peer = one.peer};
    const auto standing = standing_of(one);
    auto problem = one.last ? judge_peer(own, *one.last, standing) : peer_problem{};
    // A host that this cluster has removed, perhaps as hostile, must not be able to stop it.
    if (!one.successor.empty() && standing != peer_standing::no_member) {
      known_.superseded_by = to_string(one.peer.entry);
      if (problem.what != kind::second_cluster) // it is down
        problem = one.problem;
    }
    if (problem.what != one.problem.what)
      one.since = runtime::clock::now();
    one.problem = std::move(problem);
  }
  peer_problem options;
  if (const auto difference = cluster_difference(config_.formation.name, config_.formation.address, own);
      !difference.empty())
    options = {
        kind::settings_differ, "its cluster " + difference,
        "correct that setting on all hosts and restart them in turn, or a replaced host may refuse to join"};
  report("peer_not_member", kind::not_member);
  report("second_cluster", kind::second_cluster);
  report("settings_differ", kind::settings_differ, std::move(options));
  const bool waits = member && awaits_peers(known_);
  msg::log_line("cluster_awaits_peers")
      .track(waits ? fmt::format(
                         "its cluster is new, and serves once {} of the {} hosts of RS_HA_PEERS have joined",
                         rows_.size() / 2 + 1, rows_.size())
                   : "");
}

/// An event has one reason at a time, so the problems of one kind are joined.
void peer_watch::report(const char* event, peer_problem::kind what, peer_problem own) const {
  for (const auto& one : rows_) {
    if (one.problem.what != what ||
        (what != kind::second_cluster && runtime::clock::now() - one.since < problem_grace))
      continue;
    append_once(own.reason, one.problem.reason);
    append_once(own.advice, one.problem.advice);
  }
  if (what == kind::second_cluster && !known_.superseded_by.empty())
    own.reason += ", so this member does not serve";
  msg::log_line(event).with("advice", own.advice).track(own.reason);
}

} // namespace holdfast::cluster
