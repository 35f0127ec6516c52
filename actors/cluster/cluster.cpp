#include "actors/cluster/cluster.hpp"

#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

} // namespace

cluster::cluster(cluster_config config) : config_(std::move(config)) {}

boost::asio::awaitable<bool> cluster::finish(std::chrono::milliseconds limit) {
  const auto self = shared_from_this();
  known_.close();
  const auto deadline = runtime::clock::now() + limit;
  while (errands_.use_count() > 1 && runtime::clock::now() < deadline)
    co_await node_.rest(std::chrono::milliseconds(1));
  const bool at_rest = errands_.use_count() == 1;
  co_await node_.rest(std::chrono::milliseconds(1)); // who asked for the last of them hears of it
  co_return at_rest;
}

awaitable<std::string> cluster::keep_trust(std::vector<msg::trust_root> roots, std::string token) {
  const auto self = shared_from_this();
  const auto errand = errands_;
  auto next = *known_.state;
  next.roots = std::move(roots);
  next.token = std::move(token);
  co_return co_await files_.keep_state(std::move(next));
}

void cluster::close() {
  known_.close();
  config_.node = nullptr;
  config_.replay = nullptr;
  config_.judged_replay = nullptr;
  config_.consensus = nullptr;
  config_.links = nullptr;
  config_.log_writer = nullptr;
  config_.vip = nullptr;
  config_.files = nullptr;
  config_.watchers = nullptr;
}

std::map<std::string, std::string> cluster::consensus_ids() const {
  std::map<std::string, std::string> out;
  for (const auto& [id, record] : known_.records.members)
    out.emplace(record.raft_id, id);
  return out;
}

void cluster::on_members(const msg::members_ptr& members) {
  known_.set_members(members);
  routing_.show();
  held_.tell();
  links_.tell_members();
  poke();
}

void cluster::on_role(const msg::role_info& role) {
  if (role.active != known_.role.active)
    records_.note_new_active();
  if (!role.leader.is_nil() && role.term != led_term_) {
    led_term_ = role.term;
    ++elections_;
  }
  known_.role = role;
  routing_.show();
  held_.tell();
  poke();
}

void cluster::on_links_started() {
  links_.mark_stale();
  poke();
}

void cluster::on_vip_started() {
  vip_.repeat(); // at once: a look may take longer than the lease
  poke();
}

void cluster::on_files_started() {
  held_.repeat();
  poke();
}

void cluster::on_place() {
  vip_.tell();
  poke();
}

void cluster::poke() {
  if (known_.closed)
    return;
  if (following_) {
    again_ = true;
    return;
  }
  following_ = true;
  runtime::spawn(config_.executor, "cluster.follow", follow());
}

awaitable<void> cluster::follow() {
  const auto self = shared_from_this();
  const auto errand = errands_;
  do {
    again_ = false;
    try {
      const bool more = co_await upkeep_.look();
      again_ = again_ || more;
      watch_trust();
    } catch (const std::exception& failure) {
      runtime::rethrow_cancellation(failure);
      msg::log_line("cluster_follow").with("reason", failure.what()).error();
    }
  } while (again_ && !known_.closed);
  following_ = false;
}

void cluster::compare_starts() {
  if (!starts_.is_due(links_.are_up()))
    return;
  auto work = [self = shared_from_this(), errand = errands_]() -> awaitable<void> {
    co_await self->starts_.compare();
  };
  runtime::spawn(config_.executor, "cluster.compare_starts", std::move(work));
}

void cluster::renew_trust() {
  if (!trust_.is_due())
    return;
  auto work = [self = shared_from_this(), errand = errands_]() -> awaitable<void> {
    const bool renewed = co_await self->trust_.renew();
    if (renewed) {
      self->trust_watch_.note_renewal();
      self->poke();
    }
  };
  runtime::spawn(config_.executor, "cluster.renew_trust", std::move(work));
}

void cluster::watch_trust() {
  trust_watch_.look();
  if (!trust_watch_.has_news())
    return;
  auto work = [self = shared_from_this(), errand = errands_]() -> awaitable<void> {
    co_await self->trust_watch_.send();
  };
  runtime::spawn(config_.executor, "cluster.watch_trust", std::move(work));
}

void cluster::note_upgrade() {
  if (!gate_.is_due())
    return;
  auto work = [self = shared_from_this(), errand = errands_]() -> awaitable<void> {
    co_await self->gate_.note_upgrade();
  };
  runtime::spawn(config_.executor, "cluster.note_upgrade", std::move(work));
}

awaitable<msg::cluster_answer> cluster::answer(msg::cluster_call call) {
  const auto self = shared_from_this();
  const auto errand = errands_;
  const auto name = name_of(call);
  const auto hand = [this](auto&& one) { return hand_on(std::forward<decltype(one)>(one)); };
  msg::cluster_answer out;
  try {
    if (known_.closed)
      out = refused(503, "the node is shutting down");
    else
      out = co_await std::visit(hand, std::move(call));
  } catch (const std::exception& failure) {
    runtime::rethrow_cancellation(failure);
    msg::log_line("cluster_call").with("verb", name).with("reason", failure.what()).error();
    out = refused(500, std::string("the call failed: ") + failure.what());
  }
  poke();
  co_return out;
}

/// A founder shows the cluster's certificate before it says that it is one: from then on join tickets and clients
/// pin what it shows.
awaitable<msg::cluster_answer> cluster::enrol(msg::enrol_node call) {
  auto out = co_await enrolment_.enrol(std::move(call));
  if (out.status < 400)
    co_await certificate_.renew();
  co_return out;
}

msg::member_row cluster::row_of(const msg::member_info& member, const msg::consensus_status& raw) const {
  const auto raft_id = to_string(member.id);
  const bool own = raft_id == raw.node_id;
  msg::member_row row;
  row.consensus_id = known_.to_consensus_id(raft_id);
  row.name = name_of_member(row.consensus_id, known_, config_);
  if (const auto found = known_.records.members.find(row.consensus_id);
      found != known_.records.members.end()) {
    const auto& record = found->second;
    row.virt_interface = record.virt_interface;
    row.virt_interface_script = record.virt_interface_script;
    row.consensus_addr = record.consensus_addr;
    row.api_url = record.api_url;
    row.api_fingerprint = record.api_fingerprint;
    row.observer = record.observer;
  } else if (row.consensus_id == known_.state->consensus_id) {
    row.virt_interface = known_.state->virt_interface;
    row.virt_interface_script = known_.state->virt_interface_script;
    row.consensus_addr = known_.state->consensus_addr;
    row.api_url = without_inferred_url(*known_.state, config_).api_url;
    row.api_fingerprint = config_.api_fingerprint();
    row.observer = known_.state->observer;
  }
  if (known_.records.global)
    row.cluster_fingerprint = known_.records.global->api_fingerprint;
  row.passive = raw.active_id.empty() || raft_id != raw.active_id;
  row.learner = !member.votes;
  if (own) {
    row.handled = known_.own_handled;
  } else if (const auto link = known_.link_up.find(raft_id);
             known_.link_up.empty() || link == known_.link_up.end()) {
    row.offline = true;
  } else {
    row.offline = !link->second;
  }
  if (const auto said = known_.handled.find(raft_id); said != known_.handled.end() && !own)
    row.handled = said->second;
  for (const auto& progress : raw.progress) {
    if (progress.id == raft_id) {
      row.logged = progress.match;
      row.handled = std::min(row.handled, progress.match);
      row.offline = row.offline || progress.silent_ms > 2000;
    }
  }
  return row;
}

std::vector<std::string> cluster::newcomers() const {
  std::vector<std::string> ids;
  if (known_.members() && known_.role.role == raft::role::leader) {
    for (const auto& member : known_.members()->members) {
      if (!member.votes)
        ids.push_back(to_string(member.id));
    }
  }
  return ids;
}

void cluster::on_newcomer_down(const std::string& raft_id, const std::string& reason) {
  const auto name = known_.to_consensus_id(raft_id);
  const auto what = "the replay actor of new member " + name + " exited: " + reason;
  known_.unsteady = {raft_id, what, runtime::clock::now() + std::chrono::seconds(5)};
  msg::log_line("newcomer_down")
      .with("member", name)
      .with("reason", reason)
      .with("advice", "see the log of that node; it becomes a voter once its store has run for 5 s")
      .journal("Promotion to voter is delayed because " + what + ".")
      .warn();
}

msg::consensus_status cluster::present(msg::consensus_status raw) const {
  raw.rows.clear();
  for (const auto& node : pair_nodes(known_, config_)) {
    auto& row = raw.rows.emplace_back();
    row.consensus_id = node.id;
    row.name = node.name;
    row.api_url = node.api_url;
    row.api_fingerprint = node.api_fingerprint;
    row.observer = node.observer;
    row.offline = !node.reachable;
    row.passive = !node.active;
    if (node.id != known_.state->consensus_id)
      continue;
    row.virt_interface = known_.state->virt_interface;
    row.virt_interface_script = known_.state->virt_interface_script;
    row.handled = known_.own_handled;
  }
  if (known_.members() && raw.rows.empty()) {
    for (const auto& member : known_.members()->members)
      raw.rows.push_back(row_of(member, raw));
  }
  raw.node_id = known_.state->consensus_id;
  raw.leader_id = known_.to_consensus_id(raw.leader_id);
  raw.active_id = known_.to_consensus_id(raw.active_id);
  for (auto& member : raw.members)
    member = known_.to_consensus_id(member);
  if (known_.members() && known_.members()->removed)
    raw.role = "removed";
  raw.backup_bytes = backups_.bytes();
  return raw;
}

} // namespace holdfast::cluster
