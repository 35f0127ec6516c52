#include "actors/cluster/upkeep/upkeep.hpp"

#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/operation/dissolution.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
#include "crypto/trust_roots.hpp"
#include "nodefiles/damaged_log.hpp"
#include "nodefiles/vip_interface.hpp"
#include "store/backup_record.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <caf/send.hpp>

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto look_limit = 800ms;
constexpr auto between_hand_looks = 5s;
/// A learner that was never heard of for so long is taken out again: its join was given up (ENR-11).
constexpr auto lost_learner = 10min;
/// And one whose record never came: the node behind it turned back before it knew that it was added.
constexpr auto unknown_learner = 30s;

msg::trust_rank rank(const std::vector<msg::trust_root>& roots) {
  return net::rank_of(net::to_certificates(roots));
}

} // namespace

awaitable<upkeep::published> upkeep::publish() {
  published out;
  out.store = co_await node_.view(msg::consistency::local, look_limit);
  if (out.store)
    known_.backup_made_ms = msg::read_backup_record(*out.store).made_ms;
  if (out.store)
    with_.certificate.follow_api_ca(*out.store);
  with_.certificate.show(
      known_.records()); // before anything is waited for, so that these are the newest facts
  with_.shown.publish();
  tell_preferences();
  tell_capacities();
  out.status = co_await node_.status();
  if (!out.status.node_id.empty()) // else consensus did not answer
    co_await follow_with_state(out.store, out.status);
  co_return out;
}

void upkeep::tell_preferences() const {
  const auto& records = known_.records();
  if (!config_.preferences || !records.global)
    return;
  msg::role_preferences out{{}, records.global->failback, with_.held.without_files()};
  for (const auto& [id, priority] : records.global->priorities) {
    if (const auto member = records.members.find(id); member != records.members.end())
      out.priorities[raft::parse_node_id(member->second.raft_id).value_or(raft::node_id{})] = priority;
  }
  caf::anon_send(config_.preferences, msg::prefer_atom::value, std::move(out));
}

void upkeep::tell_capacities() const {
  if (!config_.tracker)
    return;
  std::map<std::string, space::member> recorded;
  for (const auto& [id, member] : known_.records().members)
    recorded[member.raft_id] = {.has = member.capacity, .name = member.name};
  config_.tracker->set_records(std::move(recorded), known_.state->consensus_enabled ? config_.name : "");
}

awaitable<bool> upkeep::look() {
  with_.admits.expire();
  const auto place = config_.place ? config_.place->get() : nullptr;
  if (place && place->paired && runtime::clock::now() >= next_hand_look_) {
    next_hand_look_ = runtime::clock::now() + between_hand_looks;
    co_await files_.put_passive_back();
  }
  co_await catch_up_.load();
  const auto now = co_await publish();
  const auto& view = now.store;
  const auto& seen = now.status;
  if (known_.closed)
    co_return false;
  co_await with_.addresses.follow(view, seen);
  const auto link_error = co_await with_.links.set_up();
  msg::log_line("links_not_set_up").track(link_error);
  with_.begin_errands();
  const auto handled = co_await with_.held.handled(seen.applied_index);
  with_.held.watch(view.get(), seen);
  co_await catch_up_.update(seen.raft_role);
  if (with_.links.are_up())
    co_await with_.links.exchange(handled);
  co_await with_.certificate.keep();
  with_.vip.tell();
  with_.held.tell();
  with_.shown.show();
  co_await with_.history.look(view);
  bool again = co_await with_.joins.settle(seen);
  co_await with_.backups.look();
  co_await keep_seeds(seen);
  const bool judged = co_await with_.repair.judge_if_doubted();
  again = again || judged;
  co_await with_.copied.judge();
  if (known_.closed || known_.join.has_value())
    co_return again;
  if (with_.certificate.is_due(seen, view.get()))
    co_await with_.certificate.renew();
  if (!known_.state->consensus_enabled)
    co_return again;
  if (known_.role.role == raft::role::leader) {
    const bool led = co_await lead(view, seen);
    again = again || led;
  } else {
    known_.vote_waits.clear();
  }
  co_await with_.records.refresh_own(seen);
  co_return again;
}

/// Writes ha-state.json when it says something else than the replicated facts. `view` may be null.
awaitable<void> upkeep::follow_with_state(msg::view_ptr view, const msg::consensus_status& status) {
  const auto dissolved = [this, &view] {
    return view && known_.state->consensus_enabled && !known_.commands.runs(command_kind::enrolment) &&
           is_dissolved(*view, known_.state->consensus_id);
  };
  // A log that is replayed passes a dissolution that a later founding has undone, whose roots are in the file alone.
  if (dissolved())
    view = co_await node_.view(msg::consistency::linear);
  // The address and its interface change in one write. On the old interface, the holder would be unfit and lose its role.
  std::optional<host_facts> host;
  if (!dissolved() && with_.addresses.changes_subnet(derived_state(status).virt_addr))
    host = co_await with_.addresses.host();
  auto next = dissolved() ? state_alone(*known_.state) : derived_state(status);
  if (host && !dissolved() && with_.addresses.changes_subnet(next.virt_addr)) {
    if (const auto link = interface_of_first(*host, *known_.state, next.virt_addr))
      next.virt_interface = *link;
  }
  if (known_.closed || (!files_.unsaved() && next == *known_.state))
    co_return;
  const auto error = co_await files_.keep_state(std::move(next));
  msg::log_line("ha_state_not_kept").track(error);
}

/// The voting members but this one, kept where they can be read when the log cannot. Not while the log is
/// being given back: then the configuration is one of long ago.
awaitable<void> upkeep::keep_seeds(const msg::consensus_status& status) {
  if (!known_.has_members() || (status.raft_role != raft::role::leader && status.raft_role != raft::role::follower))
    co_return;
  bool inside = known_.members().removed; // else the log does not reach to where this node became a member
  std::vector<join_member> others;
  for (const auto& member : known_.members().members) {
    inside = inside || member.id == known_.members().self;
    if (!member.votes || member.id == known_.members().self || known_.members().removed)
      continue;
    const auto id = to_string(member.id);
    others.push_back({id, member.address, known_.api_url_of(id), known_.starts_of(id),
                      known_.to_consensus_id(id), known_.public_key_of(id)});
  }
  const auto json = to_json(others);
  if (!inside || json == saved_seeds_)
    co_return;
  auto save = [root = config_.base_root, others] { return save_seeds(real_files(), root, others); };
  if (const auto error = co_await files_.run(std::move(save)); !error.empty()) {
    msg::log_line("members_file").with("reason", error).error();
    co_return;
  }
  saved_seeds_ = json;
  known_.seeds = others;
}

/// The cluster's word wins over a hand that edited the file (CON-08), except for the link and the script that
/// carry the address: a program that runs here is named by this host alone. While this node is on its way in,
/// or was taken out, the facts in its store are not those of its cluster.
msg::ha_state upkeep::derived_state(const msg::consensus_status& status) const {
  auto next = *known_.state;
  const auto place = config_.place ? config_.place->get() : nullptr;
  if (place && place->paired &&
      !next.consensus_enabled) { // also while its active node is in a cluster (SYN-17)
    next.passive = place->passive;
    if (place->whole)
      take_trust(next);
    return next;
  }
  const bool outside = known_.has_members() && (known_.members().removed || known_.members().members.empty());
  if (!known_.records().global || !known_.records().global->consensus_enabled || known_.join.has_value() ||
      outside || known_.commands.runs(command_kind::enrolment))
    return next;
  // A node that stands alone may replay the log of a cluster that it has dissolved. A founder has noted its roots first.
  const bool alone = !next.consensus_enabled && known_.has_members() && known_.members().members.size() == 1;
  if (alone && next.roots.empty() && known_.records().roots.empty())
    return next;
  const auto& global = *known_.records().global;
  next.enabled = global.enabled;
  next.consensus_enabled = true;
  next.ha_id = global.ha_id;
  next.load_balanced = global.load_balanced;
  next.virt_interface = named_interface(next, global.virt_addr);
  next.virt_addr = global.virt_addr;
  next.extra_virt_addrs = global.extra_virt_addrs;
  next.active_uri = net::https_url(net::without_prefix(global.virt_addr), config_.api_port);
  take_trust(next);
  if (const auto own = known_.records().members.find(next.consensus_id);
      own != known_.records().members.end()) {
    next.observer = own->second.observer;
    if (next.consensus_addr.empty())
      next.consensus_addr = own->second.consensus_addr;
  }
  next.passive = !status.holds_activation(); // CON-07
  const auto* to_join = known_.active_record(status);                            // HST-16, D-05
  next.consensus_join = to_join != nullptr ? to_join->api_url : std::string();
  return next;
}

void upkeep::take_trust(msg::ha_state& next) const {
  // This log may be older than the trust that was given to this node on its way back (trust exchange).
  if (!known_.records().roots.empty() && rank(known_.records().roots) >= rank(next.roots))
    next.roots = known_.records().roots;
  if (!known_.records().token.current.empty())
    next.token = known_.records().token.current;
}

/// The leader completes: votes for learners that caught up, addresses, records nobody stands behind.
awaitable<bool> upkeep::lead(msg::view_ptr view, const msg::consensus_status& status) {
  if (!known_.has_members() || known_.members().joint)
    co_return false;
  cluster_view now{config_.name,    known_.state, status, known_.members(),
                   std::move(view), {},           {},     static_cast<std::uint64_t>(msg::wall_ms())};
  if (now.store) // known_ may be newer, and the preconditions must match the records
    now.records = node_.records_of(*now.store);
  auto next = plan_completion(now, known_.commands.is_idle());
  if (auto* change = std::get_if<step::commit>(&next)) {
    const auto written = co_await node_.write(std::move(change->tx));
    co_return written.status == msg::write_status::applied;
  }
  if (const auto* change = std::get_if<raft::membership_change>(&next)) {
    const auto changed = co_await node_.change_members(*change);
    co_return changed.done;
  }
  const auto learner = std::ranges::find(now.members.members, false, &msg::member_info::votes);
  if (learner != now.members.members.end())
    co_return co_await settle_learner(*learner, status);
  known_.vote_waits.clear();
  co_return false;
}

/// A vote once it caught up; out again when nobody stands behind it (ENR-11, ENR-12).
awaitable<bool> upkeep::settle_learner(const msg::member_info& learner, const msg::consensus_status& status) {
  const auto now = runtime::clock::now();
  const auto id = to_string(learner.id);
  std::erase_if(learners_,
                [&status](const auto& row) { return std::ranges::count(status.members, row.first) == 0; });
  auto& note = learners_.try_emplace(id, learner_note{now, now}).first->second;
  bool ready = false; // it took something of the log already; the core judges whether it is enough
  for (const auto& row : status.progress) {
    if (row.id == id && row.silent_ms < 5000)
      note.heard = now;
    ready = ready || (row.id == id && row.silent_ms < 1000 && row.match > 0 && !row.snapshot);
  }
  const bool unknown = known_.records().by_raft_id(id) == nullptr;
  const bool lost = now - note.heard > lost_learner || (unknown && now - note.first > unknown_learner);
  auto waits = lost || unknown || !ready ? std::string() : with_.held.vote_defect();
  if (known_.unsteady.raft_id == id && now < known_.unsteady.until)
    waits = known_.unsteady.why;
  if (!waits.empty() && known_.vote_waits.empty())
    msg::log_line("vote_waits").with("member", id).with("reason", waits).info();
  known_.vote_waits = std::move(waits);
  if (!lost && (!ready || unknown || !known_.vote_waits.empty()))
    co_return false;
  raft::membership_change change;
  change.id = learner.id;
  change.kind = lost ? raft::change_kind::remove : raft::change_kind::promote;
  if (lost)
    msg::log_line("learner_given_up").with("member", id).warn();
  const auto done = co_await node_.change_members(change); // refused until it has caught up
  if (done.done)
    learners_.erase(id);
  co_return done.done;
}

} // namespace holdfast::cluster
