#include "actors/cluster/cluster.hpp"

#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

} // namespace

cluster::cluster(cluster_config config) : config_(std::move(config)) {}

void cluster::start() {
  known_.role = config_.group->role.get();
  known_.set_members(config_.group->members.get());
  poke();
  if (!config_.formation.peers.empty()) {
    auto form = [self = shared_from_this()]() -> awaitable<void> { co_await self->formation_.run(); };
    runtime::spawn(config_.executor, "cluster.formation", std::move(form));
  }
  for (std::size_t position = 0; position < config_.formation.peers.size(); ++position) {
    auto watch = [self = shared_from_this(), position]() -> awaitable<void> { co_await self->watch_peer(position); };
    runtime::spawn(config_.executor, "cluster.watch_peer", std::move(watch));
  }
  if (config_.join_token_file.empty())
    return;
  auto work = [self = shared_from_this()]() -> awaitable<void> { co_await self->setup_.join_unattended(); };
  runtime::spawn(config_.executor, "cluster.join_unattended", std::move(work));
}

awaitable<void> cluster::watch_peer(std::size_t position) {
  using namespace std::chrono_literals;
  for (auto pause = 20ms;; pause = std::min(2 * pause, 2000ms)) {
    const auto before = known_.superseded_by;
    co_await formation_.watch().ask(position);
    if (known_.superseded_by != before) {
      routing_.show();
      vip_.tell();
    }
    co_await runtime::sleep_for(pause);
  }
}

awaitable<std::string> cluster::keep_trust(std::vector<msg::trust_root> roots, std::string token) {
  const auto self = shared_from_this();
  auto next = *known_.state;
  next.roots = std::move(roots);
  next.token = std::move(token);
  co_return co_await files_.keep_state(std::move(next));
}

void cluster::close() {
  known_.closed = true;
  *config_.loaded = {.state = *known_.state,
                     .join = known_.join,
                     .incarnation = known_.incarnation,
                     .starts = known_.starts,
                     .copied = known_.copied,
                     .seeds = known_.seeds,
                     .repairs = repair_.repairs(),
                     .restarted = true,
                     .starts_settled = known_.starts_settled,
                     .told_out = known_.told_out,
                     .removed_id = known_.removed_id,
                     .records = known_.records(),
                     .links = links_.setup()};
  if (known_.changing_identity.use_count() > 1)
    config_.end_daemon();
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
  known_.role = role;
  routing_.show();
  history_.note_role();
  held_.tell();
  poke();
}

void cluster::on_neighbor(msg::neighbor_event event) {
  switch (event) {
  case msg::neighbor_event::links_started:
    links_.mark_stale();
    break;
  case msg::neighbor_event::vip_lost_setup: // at once: a look may take longer than the lease
    vip_.tell();
    vip_.repeat();
    break;
  case msg::neighbor_event::transfer_started:
    held_.repeat();
    break;
  case msg::neighbor_event::pair_place_changed:
    vip_.tell();
    routing_.show();
    break;
  }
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
  runtime::spawn(config_.executor, "reconcile settings", follow());
}

awaitable<void> cluster::follow() {
  const auto self = shared_from_this();
  do {
    again_ = false;
    try {
      const bool more = co_await upkeep_.look();
      const bool released = co_await formation_.watch().look();
      again_ = again_ || more || released;
      watch_trust();
      routing_.publish();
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
  auto work = [self = shared_from_this()]() -> awaitable<void> { co_await self->starts_.compare(); };
  runtime::spawn(config_.executor, "cluster.compare_starts", std::move(work));
}

void cluster::renew_trust() {
  if (!trust_.is_due())
    return;
  auto work = [self = shared_from_this()]() -> awaitable<void> {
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
  auto work = [self = shared_from_this()]() -> awaitable<void> { co_await self->trust_watch_.send(); };
  runtime::spawn(config_.executor, "cluster.watch_trust", std::move(work));
}

void cluster::note_upgrade() {
  if (!gate_.is_due())
    return;
  auto work = [self = shared_from_this()]() -> awaitable<void> { co_await self->gate_.note_upgrade(); };
  runtime::spawn(config_.executor, "cluster.note_upgrade", std::move(work));
}

awaitable<msg::cluster_answer_ptr> cluster::answer(msg::cluster_call call) {
  const auto self = shared_from_this();
  const auto name = name_of(call);
  runtime::name_task(runtime::intern(name));
  const auto hand = [this](auto&& one) { return hand_on(std::forward<decltype(one)>(one)); };
  msg::cluster_answer out;
  const auto changes = node_.changes();
  const bool enrols = std::holds_alternative<msg::enrol_node>(call) || std::holds_alternative<msg::init_cluster>(call) ||
                      std::holds_alternative<msg::join_cluster>(call) ||
                      std::holds_alternative<msg::get_join_progress>(call);
  try {
    if (known_.closed)
      out = refused(outcome::unavailable, "the node is shutting down");
    else if (auto refusal = life_.admit(call))
      out = std::move(*refusal);
    else
      out = co_await life_.conclude(name, std::visit(hand, std::move(call)));
    if (node_.changes() != changes)
      co_await upkeep_.publish();
    if (enrols && out.status == outcome::done && known_.state->consensus_enabled)
      co_await await_certificates();
  } catch (const std::exception& failure) {
    runtime::rethrow_cancellation(failure);
    msg::log_line("cluster_call").with("verb", name).with("reason", failure.what()).error();
    out = refused(outcome::failed, std::string("the call failed: ") + failure.what());
  }
  routing_.publish(); // the caller may ask for the status next
  poke();
  co_return std::make_shared<const msg::cluster_answer>(std::move(out));
}

/// A founder shows the cluster's certificate before it says that it is one: from then on join tickets and clients
/// pin what it shows.
awaitable<msg::cluster_answer> cluster::enrol(msg::enrol_node call) {
  auto out = co_await enrolment_.enrol(std::move(call));
  if (out.ok())
    co_await certificate_.renew();
  co_return out;
}

/// Once a node has entered a cluster, its certificate changes. Tickets and clients must not pin the one before. A failure
/// to issue it is reported on its own, and does not undo the enrolment.
awaitable<void> cluster::await_certificates() {
  co_await upkeep_.publish();
  const std::function<bool()> issued = [this] { return !config_.awaits_certificate(); };
  const bool changed = co_await runtime::wait_until(issued, std::chrono::seconds(3));
  poke();
  const std::function<bool()> recorded = [this] {
    const auto own = known_.records().members.find(known_.state->consensus_id);
    return own == known_.records().members.end() || own->second.api_fingerprint == config_.api_fingerprint();
  };
  if (changed)
    co_await runtime::wait_until(recorded, std::chrono::seconds(1));
}

std::vector<std::string> cluster::newcomers() const {
  std::vector<std::string> ids;
  if (known_.role.role == raft::role::leader) {
    for (const auto& member : known_.members().members) {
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

void cluster::describe_state(runtime::actor_state& out) const {
  const auto& members = known_.members();
  out.add("members", "{} as of entry {}{}", members.members.size(), members.index, members.joint ? ", changing" : "");
  out.add("starts", "{}", known_.starts);
  known_.commands.describe_state(out);
  if (known_.join)
    out.waits_for({"a vote, which completes this node's join"});
  if (!known_.vote_waits.empty())
    out.waits_for({"a new member:", nullptr, {}, known_.vote_waits});
}

} // namespace holdfast::cluster
