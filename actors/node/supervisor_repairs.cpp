// The part of the supervisor that reports this member's actors, and decides and performs repairs (architecture §2).
#include "actors/node/supervisor_actor.hpp"

#include "actors/runtime/inspection/actor_state.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <cassert>

namespace holdfast::node {

namespace {

using msg::actor_condition;
using msg::repair_step;
using namespace std::chrono_literals;

constexpr auto report_every = 500ms;
constexpr auto report_fresh_for = 2s;
constexpr auto restart_turn_limit = 10s;
/// As long as the cluster's own record of a restart lasts.
constexpr auto daemon_restart_limit = 2min;

std::string describe_fault(const msg::actor_status& status) {
  auto text = status.reason;
  if (status.repairs > 0)
    text += ", after " + std::to_string(status.repairs) + (status.repairs == 1 ? " repair" : " repairs");
  return text;
}

std::string describe_repair(const msg::repair_order& order, const msg::actor_status& status,
                            const std::string& decided_by, const std::string& member) {
  const std::string actor(msg::duty_table::row(order.actor).name);
  const auto step = order.step == repair_step::restart_daemon ? "restarts the daemon of " + member
                    : order.step == repair_step::revive       ? "revives " + actor + " on " + member
                                                              : "restarts " + actor + " on " + member;
  return "The supervisor of " + decided_by + " " + step + ": " + describe_fault(status) + "." +
         (order.note.empty() ? "" : " The daemon is not restarted: " + order.note + ".");
}

} // namespace

bool supervisor_impl::is_faulty(std::size_t at, const std::string& name) const {
  const auto progress = progress_.state_of(name);
  const bool runs = !groups_[at].stopping && !all_gone(groups_[at]);
  return groups_[at].failed || (progress == progress_state::blocked && !all_gone(groups_[at])) ||
         (progress == progress_state::stuck && runs);
}

bool supervisor_impl::is_suspended(const std::string& name) const {
  const auto its_card = config_.directory->find(name);
  return its_card && child(name) && its_card->suspended_by_operator();
}

void supervisor_impl::report_health() {
  msg::actor_health health;
  for (std::size_t at = 0; at < groups_.size(); ++at) {
    auto& group = groups_[at];
    const auto& spec = config_.groups[at];
    const bool needs_repair = std::ranges::any_of(
        spec.members, [&](const auto& name) { return is_faulty(at, name) && !is_suspended(name); });
    group.history.observe(needs_repair, clock().now() < config_.restarted_for_fault_until, elapsed_);
    for (const auto& name : spec.members) {
      const auto status = status_of(at, name);
      if (is_faulty(at, name))
        health.faults.push_back({status.actor, std::uint8_t(group.failed ? 1 : 2), status.reason});
      else if (group.history.unstable(elapsed_) || progress_.state_of(name) == progress_state::late)
        health.unstable.add(status.actor);
    }
  }
  if (config_.pulse)
    config_.pulse(health);
}

msg::actor_status supervisor_impl::status_of(std::size_t at, const std::string& name) const {
  const auto& group = groups_[at];
  const auto& spec = config_.groups[at];
  const auto its_card = config_.directory->find(name);
  msg::actor_status status;
  status.actor = msg::duty_table::find(name).value_or(msg::part::node);
  status.life = its_card ? its_card->lives().born : 0;
  status.repairs = group.history.repairs();
  if (group.stopping || all_gone(group))
    status.condition = actor_condition::restarting;
  if (is_faulty(at, name)) {
    const bool blocked = progress_.state_of(name) == progress_state::blocked;
    status.condition = group.failed ? actor_condition::failed
                       : blocked    ? actor_condition::blocked
                                    : actor_condition::stuck;
    status.reason = group.failed
                        ? spec.name + " has used up its restarts"
                        : name + (is_suspended(name) ? " is suspended" : " is not processing messages");
    status.waited = group.history.waited(elapsed_);
    status.daemon_restart_refusal = daemon_restart_refusal(at, name);
  }
  // A repair restarts the whole group, which would end the suspension.
  if (std::ranges::any_of(spec.members, [this](const auto& member) { return is_suspended(member); }))
    status.condition = actor_condition::suspended;
  return status;
}

std::string supervisor_impl::daemon_restart_refusal(std::size_t at, const std::string& name) const {
  const auto& spec = config_.groups[at];
  if (!config_.restart_daemon)
    return "no service manager would start it again";
  if (groups_[at].history.survived_daemon_restart())
    return "it was restarted for a fault shortly before";
  if (spec.own_threads.contains(name) && progress_.state_of(name) == progress_state::blocked)
    return "it waits for the disk";
  for (const auto& group : config_.groups) {
    for (const auto& member : group.members) {
      if (is_suspended(member))
        return "an operator has suspended " + member;
    }
  }
  return config_.program_defect ? config_.program_defect() : std::string();
}

msg::supervisor_report supervisor_impl::own_report() const {
  msg::supervisor_report report{config_.run};
  for (std::size_t at = 0; at < groups_.size(); ++at) {
    for (const auto& name : config_.groups[at].members)
      report.actors.push_back(status_of(at, name));
  }
  // The published role is outdated while consensus does not run.
  const auto head = std::ranges::find(report.actors, msg::part::consensus, &msg::actor_status::actor);
  report.leads = config_.group->role.get().role == raft::role::leader && head != report.actors.end() &&
                 head->condition == actor_condition::running;
  return report;
}

std::string supervisor_impl::own_id() const {
  return to_string(config_.group->role.get().self);
}

std::string supervisor_impl::name_of(const std::string& raft_id) const {
  return config_.member_name ? config_.member_name(raft_id) : raft_id;
}

void supervisor_impl::supervise_members() {
  const auto report = own_report();
  const bool faulty = std::ranges::any_of(report.actors, [](const auto& one) { return !one.reason.empty(); });
  if (config_.links && (faulty || elapsed_ >= next_report_)) {
    next_report_ = elapsed_ + report_every;
    send(config_.links, msg::supervise_atom::value, std::string(), msg::supervisor_message(report));
  }
  std::erase_if(peers_, [this](const auto& row) { return elapsed_ - row.second.heard > report_fresh_for; });
  auto view = std::make_shared<msg::supervision_view>();
  view->made = clock().now();
  view->members.push_back({own_id(), report});
  for (const auto& [id, peer] : peers_)
    view->members.push_back({id, peer.report});
  config_.view->set(std::move(view));

  const bool has_leader =
      !report.leads && std::ranges::any_of(peers_, [](const auto& row) { return row.second.report.leads; });
  decide({}, report, has_leader ? leader_grace : 0s);
}

void supervisor_impl::take_message(const std::string& from, const msg::supervisor_message& message) {
  if (ending_)
    return;
  if (const auto* order = std::get_if<msg::repair_order>(&message))
    return perform(*order, name_of(from));
  const auto& report = std::get<msg::supervisor_report>(message);
  peers_[from].report = report;
  peers_[from].heard = elapsed_;
  if (restarting_.member == from && restarting_.run != report.run)
    restarting_ = {};
  const auto needs_repair = [](const msg::actor_status& one) { return due_repair(one).has_value(); };
  if (std::ranges::any_of(report.actors, needs_repair) && own_report().leads)
    decide(from, report, 0s);
}

void supervisor_impl::decide(const std::string& member, const msg::supervisor_report& report,
                             std::chrono::milliseconds grace) {
  // The last member of a group has the group's name. Orders for the others are outdated once it is repaired.
  for (auto status = report.actors.rbegin(); status != report.actors.rend(); ++status) {
    const auto step = due_repair(*status, grace);
    if (step == repair_step::restart_daemon)
      consider_daemon_restart(member, report, *status);
    else if (step)
      repair_actor(member, report.run, *status,
                   status->repairs < repairs_before_daemon_restart ? "" : status->daemon_restart_refusal);
  }
}

void supervisor_impl::repair_actor(const std::string& member, std::uint64_t run,
                                   const msg::actor_status& status, const std::string& refusal) {
  const auto step = actor_repair(status.condition);
  if (!step)
    return;
  auto order = order_for(run, status, *step);
  order.note = refusal;
  issue(member, order, status);
}

void supervisor_impl::consider_daemon_restart(const std::string& member, const msg::supervisor_report& report,
                                              const msg::actor_status& status) {
  const auto order = order_for(report.run, status, repair_step::restart_daemon);
  if (member.empty()) {
    const auto members = config_.group->members.get();
    const bool alone = !members || members->members.size() < 2;
    const auto duties = msg::duty_table::remaining({status.actor}, config_.paired);
    // A stuck `links` still carries votes, because its children do.
    const bool votes = duties.has(msg::duty::vote) || status.condition == actor_condition::stuck;
    if (duties.has(msg::duty::serve_requests) && duties.has(msg::duty::store_writes))
      return repair_actor(member, report.run, status, "it still serves requests");
    if (alone || !votes)
      return issue(member, order, status);
    if (!report.leads)
      return repair_actor(member, report.run, status,
                          "only the leader can tell whether the quorum would hold");
  }
  if (asking_for_turn_)
    return;
  if (elapsed_ < restarting_.until)
    return repair_actor(member, report.run, status, "another member is restarting");
  asking_for_turn_ = true;
  auto asked = request(config_.consensus, restart_turn_limit, msg::status_atom::value);
  const auto proceed = [this, member, status, order, id = asked.id()](const char* refusal) {
    cancel_timeout(id);
    if (refusal == nullptr)
      return request_restart_turn(member, order, status);
    asking_for_turn_ = false;
    repair_actor(member, order.run, status, refusal);
  };
  asked.then(
      [this, proceed, member](const msg::consensus_status& known) {
        proceed(is_needed_for_uploads(member, known) ? "uploads would lose their majority" : nullptr);
      },
      [proceed](const caf::error&) { proceed("the leader's consensus actor does not respond"); });
}

bool supervisor_impl::is_needed_for_uploads(const std::string& member,
                                            const msg::consensus_status& known) const {
  const auto members = config_.group->members.get();
  std::map<std::string, msg::part_set> faults{{known.node_id, known.own.faulty_parts()}};
  for (const auto& heard : known.digests)
    faults[heard.id] = heard.digest.faulty_parts();
  const auto leaving = faults.extract(member.empty() ? known.node_id : member);
  if (!members || !leaving)
    return false;
  std::vector<msg::part_set> others;
  for (const auto& one : members->members) {
    if (const auto found = faults.find(to_string(one.id)); one.votes && found != faults.end())
      others.push_back(found->second);
  }
  return uploads_need(leaving.mapped(), others, known.voters);
}

/// `cluster` applies the checks of `ha restart`, and records the turn for the next leader.
void supervisor_impl::request_restart_turn(const std::string& member, const msg::repair_order& order,
                                           const msg::actor_status& status) {
  const msg::member_call call{member.empty() ? own_id() : member, msg::request_restart{order.run}};
  auto asked = request(config_.cluster, restart_turn_limit, msg::call_atom::value,
                       std::make_shared<const msg::cluster_call>(call));
  const auto conclude = [this, member, status, order, id = asked.id()](bool granted) {
    cancel_timeout(id);
    asking_for_turn_ = false;
    if (!granted)
      return repair_actor(member, order.run, status, "the cluster cannot spare it now");
    restarting_ = {member, order.run, elapsed_ + daemon_restart_limit};
    issue(member, order, status);
  };
  asked.then([conclude](const msg::cluster_answer_ptr& answer) { conclude(answer && answer->ok()); },
             [conclude](const caf::error&) { conclude(false); });
}

void supervisor_impl::issue(const std::string& member, const msg::repair_order& order,
                            const msg::actor_status& status) {
  if (member.empty())
    return perform(order, name_of(own_id()));
  assert(config_.links);
  send(config_.links, msg::supervise_atom::value, member, msg::supervisor_message(order));
  const auto peer = peers_.find(member);
  if (peer == peers_.end() || std::exchange(peer->second.last_order, order) == order)
    return;
  // The member journals the repair itself, but nobody can read that while it serves no requests.
  if (!msg::duty_table::remaining({order.actor}).has(msg::duty::serve_requests))
    msg::log_line("repair_ordered")
        .with("member", member)
        .journal(describe_repair(order, status, name_of(own_id()), name_of(member)))
        .info();
}

void supervisor_impl::perform(const msg::repair_order& order, const std::string& decided_by) {
  const std::string name(msg::duty_table::row(order.actor).name);
  const auto at = group_of(name);
  if (ending_ || !at)
    return;
  const auto status = status_of(*at, name);
  if (!still_applies(order, config_.run, status))
    return;
  groups_[*at].history.note_repair(elapsed_);
  msg::log_line("repair")
      .with("step", msg::repair_step_names.at(static_cast<std::size_t>(order.step)))
      .with("name", name)
      .with("decided_by", decided_by)
      .with("reason", describe_fault(status))
      .journal(describe_repair(order, status, decided_by, name_of(own_id())))
      .warn();
  switch (order.step) {
  case repair_step::restart_actor:
    return caf::anon_send_exit(child(name), caf::exit_reason::kill);
  case repair_step::revive:
    return revive_group(*at);
  case repair_step::restart_daemon:
    // A stop in order needs consensus to hand over, and every thread to end its actors.
    return config_.restart_daemon(status.condition != actor_condition::blocked, status.reason);
  }
}

void supervisor_impl::describe_state(runtime::actor_state& out) const {
  std::map<std::string, std::vector<std::string>> by_condition;
  for (std::size_t at = 0; at < groups_.size(); ++at) {
    const auto& group = groups_[at];
    by_condition[group.failed                        ? "failed"
                 : group.stopping || all_gone(group) ? "restarting"
                                                     : "started"]
        .push_back(config_.groups[at].name);
  }
  for (const auto& [condition, names] : by_condition)
    out.add(condition, "{}", fmt::join(names, ", "));
  for (const auto& [id, peer] : peers_)
    out.add("supervisor of " + id, "reported {} ms ago", (elapsed_ - peer.heard).count());
}

} // namespace holdfast::node
