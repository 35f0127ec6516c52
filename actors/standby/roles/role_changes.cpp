#include "actors/runtime/clock.hpp"
#include "actors/standby/roles/role_state.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using msg::standby_role;
using namespace std::chrono_literals;

constexpr auto answers_limit = 1s;
constexpr auto short_question = 100ms; ///< one node that is gone holds nobody up
constexpr auto copies_limit = 5s;
constexpr auto release_limit = 3s;
constexpr auto step_down_limit = 10s;
constexpr auto between_wishes = 1s;
constexpr auto last_wish = 3s; ///< before the end: the active must not yield to a node that has given up
constexpr auto fetch_limit = 30s;
constexpr auto lead_limit = 20s;
constexpr auto between_role_looks = 10ms;
constexpr auto silent_source = 1s; ///< it speaks four times a second, and is asked as well

} // namespace

awaitable<msg::standby_answer> role_keeper::change(msg::change_standby_role wish) {
  const auto held = state_;
  if (!facts_.paired || !held->known)
    co_return refused(outcome::conflict, "Synchronous replication is not set up on this node");
  if (held->asking)
    co_return refused(outcome::conflict,
                      "This node is checking whether another node was promoted: try again in a moment");
  if (std::exchange(held->changing, true))
    co_return refused(outcome::conflict,
                      "A change of role is in progress: check `holdfast system standby` before trying again");
  const std::shared_ptr<void> leave(nullptr, [held](void*) { held->changing = held->detached = false; });
  if (wish.active && config_.ha_state()->observer)
    co_return refused(outcome::conflict, "This node is an observer (--ha-observer) and is never promoted");
  if (wish.active && !facts_.conflict.empty())
    co_return refused(outcome::conflict, facts_.conflict);
  held->planned = false;
  if (wish.active && held->nodes->empty()) // the pair may have been made a moment ago
    co_await read_records();
  if (wish.active && facts_.role.role == standby_role::yielded) {
    const bool known = co_await learn_others();
    if (!known)
      co_return refused(outcome::conflict, "This node is still reading its log: try again in a moment");
  }
  if (wish.active && !wish.force && facts_.role.role == standby_role::passive &&
      !config_.ha_state()->virt_interface.empty())
    co_await await_demotion();
  const auto asked_at = runtime::clock::now(); // whoever was killed a moment ago answers no more
  co_await held->nodes->ask_all(answers_limit);
  auto sink = facts_.sink;
  sink.on_disk = facts_.synced;
  if (sink.state == msg::sync_state::connecting) {
    sink.state = held->before_loss;
    sink.source_last = held->source_last;
  }
  if (may_have_missed_writes())
    sink.state = msg::sync_state::syncing;
  const auto heard = heard_and_followed(asked_at);
  std::vector<msg::stream_row> rows;
  for (const auto& [node, row] : facts_.streams)
    rows.push_back(row);
  auto peers = held->nodes->list(asked_at);
  std::erase_if(peers, [](const msg::pair_node& one) { return one.observer; });
  const role_wish wanted{wish.active, wish.force, !peers.empty(),
                         !std::ranges::all_of(peers, &msg::pair_node::reachable)};
  const auto plan = plan_change(wanted, facts_.role, sink, heard, rows);
  if (!wish.dry_run || plan.what == role_answer::step::refuse)
    msg::log_line("standby_change_asked")
        .with("wish", wish.active ? "active" : "passive")
        .with("force", wish.force)
        .with("principal", wish.principal)
        .with("refused", plan.what == role_answer::step::refuse ? plan.text : std::string())
        .journal(wish.principal + " asked this node of the pair to be " +
                 (wish.active ? "active" : "passive"))
        .info();
  auto answer = co_await carry_out(plan, wish);
  co_return answer;
}

/// A demotion through the virtual IP responds before it is complete, and the promotion may follow at once.
awaitable<void> role_keeper::await_demotion() {
  const auto held = state_;
  const auto until = runtime::clock::now() + release_limit;
  for (auto now = until - release_limit; !facts_.closed && now < until; now = runtime::clock::now()) {
    co_await held->nodes->ask_all(short_question);
    if (std::ranges::count(heard_and_followed(now), standby_role::active, &heard_epoch::role) == 0)
      co_return;
    co_await rest(between_role_looks);
  }
}

/// A node that yielded takes its role back when nobody says that he was promoted. Just after its start it knows nobody to ask.
awaitable<bool> role_keeper::learn_others() {
  const auto held = state_;
  const bool applied = co_await await_store();
  if (applied)
    co_await read_records();
  co_return applied;
}

/// In bounded mode the active node continues without a standby that is silent for the sync wait. A standby cannot tell that
/// from a crash, unless it was paused itself or has seen that node alive since its stream ended.
bool role_keeper::may_have_missed_writes() const {
  return !config_.options.strict && facts_.sink.heard < state_->missed_until;
}

awaitable<bool> role_keeper::await_store() {
  const auto held = state_;
  const auto until = runtime::clock::now() + copies_limit;
  while (!facts_.closed && runtime::clock::now() < until) {
    const auto head = co_await config_.ask->ask(config_.head, answers_limit, msg::status_atom::value);
    if (head && head.value->last_index != 0 && head.value->applied_index >= head.value->last_index)
      co_return true;
    co_await rest(between_role_looks);
  }
  co_return false;
}

/// Whoever this node receives a stream from lives, even when its address is not in the store yet. A stream that was cut, or whose
/// source lost its power, stays open for seconds: what counts is the last frame.
std::vector<heard_epoch> role_keeper::heard_and_followed(std::chrono::steady_clock::time_point since) const {
  auto out = state_->nodes->heard(since);
  const auto& sink = facts_.sink;
  const bool known =
      std::ranges::any_of(out, [&](const heard_epoch& one) { return one.node == sink.source; });
  const bool speaks =
      sink.state != msg::sync_state::connecting && runtime::clock::now() - sink.heard < silent_source;
  if (speaks && !sink.source.empty() && !known)
    out.push_back({sink.source, sink.now, sink.yielded ? standby_role::yielded : standby_role::active,
                   sink.source_last});
  return out;
}

awaitable<msg::standby_answer> role_keeper::carry_out(const role_answer& plan,
                                                      const msg::change_standby_role& wish) {
  using step = role_answer::step;
  std::string error;
  switch (plan.what) {
  case step::refuse:
    co_return refused(outcome::conflict, plan.text);
  case step::nothing:
    co_return done(plan.text);
  case step::yield:
    co_return co_await give_up(wish.force, wish.dry_run, plan.text);
  case step::promote:
    co_return co_await take_over_alone(wish.force, plan.text);
  case step::take:
    error = co_await have_it_step_down();
    if (!error.empty() && is_source_silent()) // it died, or was cut off, while it was asked
      co_return co_await take_over_alone(true, error);
    break;
  case step::fetch:
    break;
  }
  if (error.empty())
    error = co_await fetch_the_rest();
  if (!error.empty() && wish.force && plan.what == step::fetch && !facts_.sink.forked)
    co_return co_await take_over(true, error);
  if (!error.empty())
    co_return refused(outcome::conflict, error);
  state_->planned = true;
  std::string nothing_missing; // whatever was asked for
  co_return co_await take_over(false, std::move(nothing_missing));
}

msg::standby_answer role_keeper::done(std::string warning) const {
  std::vector<std::string> warnings;
  if (!warning.empty())
    warnings.push_back(std::move(warning));
  return msg::standby_answer::of(
      msg::changed_role{facts_.role.own.number, facts_.synced, facts_.role.forced, warnings});
}

/// Whoever is in sync has everything before this node says that it serves no more. Until then it can be taken back.
awaitable<msg::standby_answer> role_keeper::give_up(bool force, bool dry_run, std::string warning) {
  const auto held = state_;
  held->gate.bar(msg::write_bar::yielding);
  const bool everywhere = co_await held->gate.all_have_all(copies_limit);
  if (!everywhere && !force) {
    held->gate.bar(msg::write_bar::none);
    co_return refused(outcome::conflict, "No standby caught up within 5 s: this node remains active");
  }
  if (dry_run) {
    held->gate.bar(msg::write_bar::none);
    co_return done(std::move(warning));
  }
  if (config_.clients)
    co_await config_.ask->ask(config_.clients, 2 * msg::vacate_limit, msg::vacate_atom::value);
  stop_serving(msg::write_bar::yielding);
  const bool off = co_await take_address_off();
  if (!off && !force) {
    serve();
    co_return refused(
        outcome::conflict,
        "The virtual IP could not be released: this node remains active; see `holdfast vip status`");
  }
  auto next = facts_.role;
  next.role = standby_role::yielded;
  next.forced = false;
  const bool kept = co_await keep(std::move(next), "yielded");
  if (!kept) {
    serve();
    co_return refused(outcome::unavailable,
                      "The role could not be written to the disk: this node remains active");
  }
  const auto end = co_await config_.ask->ask(config_.log_writer, answers_limit, msg::digests_atom::value,
                                             std::uint64_t{0});
  if (end && end.value->error.empty())
    held->streams.send_to_standbys(
        msg::stream::yield{facts_.role.own, end.value->last_index, end.value->chain});
  tell("yielded", config_.ha_state()->consensus_id);
  begin_following();
  co_return done(std::move(warning));
}

void role_keeper::begin_following() {
  facts_.sink = {}; // of an earlier life
  state_->before_loss = msg::sync_state::connecting;
  state_->head_follows = false;
  msg::standby_life life;
  life.follows = true;
  config_.begin_life(std::move(life));
}

/// An old copy of its disk was started, say. Were it to serve, the other node would give up the last copy of what is missing
/// here. So a person decides which of the two goes on.
awaitable<bool> role_keeper::await_decision(heard_epoch better) {
  const auto missing = better.index - facts_.synced;
  auto next = facts_.role;
  next.role = standby_role::passive;
  next.begun = 0;
  const bool kept = co_await keep(std::move(next), "outdated");
  if (!kept)
    co_return false;
  msg::log_line("standby_outdated")
      .with("node", better.node)
      .with("missing", missing)
      .with("advice", "that node has changes that this node's disk has lost, so neither serves: run "
                      "`holdfast system active` there, or with --force here to discard them")
      .error();
  tell("yielded", config_.ha_state()->consensus_id);
  begin_following();
  co_return true;
}

/// The guard confirms it. True also where there is no address.
awaitable<bool> role_keeper::take_address_off() {
  const auto own = config_.ha_state();
  if (own->load_balanced || own->virt_addr.empty() || own->virt_interface.empty())
    co_return true;
  const auto off = co_await config_.ask->ask(config_.vip, release_limit, msg::release_atom::value, false);
  const bool confirmed = off && *off.value;
  co_return confirmed;
}

awaitable<std::string> role_keeper::have_it_step_down() {
  const auto held = state_;
  const auto frame =
      std::make_shared<const std::string>(msg::encode_stream(msg::stream::take{facts_.role.seen, false}));
  const auto until = runtime::clock::now() + step_down_limit;
  auto next_wish = runtime::clock::now();
  while (!facts_.closed && runtime::clock::now() < until) {
    const auto now = runtime::clock::now();
    if (now >= next_wish && until - now > last_wish) {
      next_wish = now + between_wishes;
      caf::anon_send(config_.head, msg::frame_atom::value, msg::frame_ptr(frame));
    }
    co_await held->nodes->ask_all(short_question);
    const auto heard = heard_and_followed();
    const bool active =
        std::ranges::any_of(heard, [](const heard_epoch& one) { return one.role == standby_role::active; });
    const bool yielded =
        std::ranges::any_of(heard, [](const heard_epoch& one) { return one.role == standby_role::yielded; });
    if (yielded && !active)
      co_return std::string();
    if (is_source_silent())
      co_return "The active node stopped responding before it stepped down. This node has everything up to "
                "index " +
          std::to_string(facts_.synced) +
          "; writes that the other node acknowledged without a standby are missing";
    co_await rest(between_role_looks);
  }
  co_return "The active node did not step down: run `holdfast system passive` there, then try again";
}

bool role_keeper::is_source_silent() const {
  return std::ranges::none_of(heard_and_followed(runtime::clock::now() - silent_source),
                              [](const heard_epoch& one) {
                                return one.role == standby_role::active || one.role == standby_role::yielded;
                              });
}

/// Contents that the log names and this node does not hold.
awaitable<std::uint64_t> role_keeper::missing_content() {
  const auto last = facts_.synced;
  const auto held = co_await config_.ask->ask(config_.files, answers_limit, msg::handled_atom::value, last);
  if (!held || *held.value >= last)
    co_return 0;
  const auto status = co_await config_.ask->ask(config_.files, answers_limit, msg::status_atom::value);
  co_return status&&* status.value ? (*status.value)->own.missing : 0;
}

/// Nobody hands over. The log may name content that the last active node acknowledged alone.
awaitable<msg::standby_answer> role_keeper::take_over_alone(bool force, std::string warning) {
  const auto held = state_;
  if (facts_.role.role != standby_role::yielded && facts_.role.role != standby_role::promoting) {
    const bool applied = co_await await_store();
    if (!applied && !force)
      co_return refused(outcome::conflict,
                        "This node has not applied all received entries, so it cannot determine "
                        "whether files are missing. Try again, or add --force");
  }
  const auto missing = co_await missing_content();
  if (missing == 0 || facts_.role.role == standby_role::yielded)
    co_return co_await take_over(force, std::move(warning));
  const auto lacks = "The content of " + std::to_string(missing) + " file(s) is missing here";
  if (!force)
    co_return refused(outcome::conflict,
                      lacks + ", and the active node does not respond. To continue without it, add --force");
  auto both = warning + ". " + lacks + ": `holdfast system ha doctor` names them";
  co_return co_await take_over(true, std::move(both));
}

/// The node that yielded hands out its log and its files still. Its index says something of this log only on one line with it.
awaitable<std::string> role_keeper::fetch_the_rest() {
  const auto held = state_;
  const auto until = runtime::clock::now() + fetch_limit;
  heard_epoch gone;
  std::uint64_t files = 0;
  while (!facts_.closed && runtime::clock::now() < until) {
    for (const auto& one : heard_and_followed()) {
      if (one.role == standby_role::yielded && one.now >= facts_.role.own &&
          std::tie(one.now, one.index) > std::tie(gone.now, gone.index))
        gone = one;
    }
    if (facts_.sink.forked)
      co_return "This node has changes that the last active node never had, and is quarantining them: try "
                "again in a few seconds";
    const bool one_line = gone.now == facts_.role.own ||
                          (gone.now == facts_.sink.now && facts_.sink.state == msg::sync_state::in_sync);
    if (gone.index != 0 && one_line && facts_.synced >= gone.index) {
      const bool applied = co_await await_store();
      files = co_await missing_content();
      if (applied && files == 0)
        co_return std::string();
    }
    co_await held->nodes->ask_all(short_question);
    co_await rest(between_role_looks);
  }
  const auto lacks = files != 0
                         ? std::to_string(files) + " file(s)"
                         : std::to_string(gone.index - std::min(gone.index, facts_.synced)) + " changes";
  co_return "The demoted node has " + lacks +
      " that did not arrive within 30 s: try again, or add --force to continue without them";
}

awaitable<msg::standby_answer> role_keeper::take_over(bool force, std::string warning) {
  auto error = co_await promote(force);
  if (!error.empty() && facts_.role.role == standby_role::promoting)
    co_return refused(outcome::unknown, error + ". This node keeps trying: see `holdfast system standby`");
  if (!error.empty())
    co_return refused(overtaken(facts_.role.own, newest_epoch()) ? outcome::conflict : outcome::unavailable, error);
  if (!warning.empty())
    msg::log_line("standby_promoted_warning").with("text", warning).warn();
  co_return done(std::move(warning));
}

awaitable<std::string> role_keeper::promote(bool forced) {
  const auto held = state_;
  auto error = co_await begin_epoch();
  if (error.empty() && facts_.role.role != standby_role::promoting) {
    auto next = promoted(facts_.role, config_.ha_state()->consensus_id, forced);
    next.begun = facts_.synced + 1;
    const bool kept = co_await keep(std::move(next), "promoting");
    if (!kept)
      error = "The role could not be written to the disk";
  }
  if (error.empty())
    error = co_await lead();
  held->detached = false;
  if (!error.empty()) {
    held->gate.bar(bar_of(facts_.role.role));
    co_return error;
  }
  facts_.sink = {}; // nobody is followed any more
  auto next = facts_.role;
  next.role = standby_role::active;
  const bool kept = co_await keep(std::move(next), "active");
  if (!kept)
    co_return "The role could not be written to the disk";
  if (overtaken(facts_.role.own, newest_epoch())) // it steps aside at the next look
    co_return "Another node was promoted meanwhile: this one follows it";
  tell("promoted", config_.ha_state()->consensus_id,
       {{"Epoch", facts_.role.own.number}, {"Forced", facts_.role.forced}});
  serve();
  co_return std::string();
}

/// A promotion that a crash or a failure cut short.
awaitable<void> role_keeper::go_on_promoting() {
  const auto held = state_;
  const std::shared_ptr<void> leave(nullptr, [held](void*) { held->changing = held->detached = false; });
  const auto error = co_await promote(facts_.role.forced);
  if (error.empty())
    co_return;
  msg::log_line("standby_not_promoted").with("reason", error).error();
  co_await rest(answers_limit);
}

/// From here on the log ends with what this node has. A start that goes on with a promotion may not know where that is.
awaitable<std::string> role_keeper::begin_epoch() {
  const auto held = state_;
  held->detached = true;
  if (held->head_follows)
    caf::anon_send(config_.sink, msg::orders_atom::value, msg::sink_orders_ptr());
  if (facts_.role.role == standby_role::promoting && facts_.role.begun != 0)
    co_return std::string();
  const auto end =
      co_await config_.ask->ask(config_.log_writer, lead_limit, msg::digests_atom::value, std::uint64_t{0});
  if (!end)
    co_return "The log does not respond: " + end.error;
  facts_.synced = end.value->synced_index;
  if (facts_.role.role != standby_role::promoting)
    co_return std::string();
  auto next = facts_.role;
  next.begun = end.value->synced_index + 1;
  const bool kept = co_await keep(std::move(next), "promoting");
  co_return kept ? "" : "The role could not be written to the disk";
}

/// Consensus takes the place of the sink, with this node as the only voter; then the new epoch stands in the log.
awaitable<std::string> role_keeper::lead() {
  const auto held = state_;
  msg::standby_life life;
  life.adopt = true;
  config_.begin_life(std::move(life));
  const auto until = runtime::clock::now() + lead_limit;
  bool leads = false;
  while (!facts_.closed && !leads && runtime::clock::now() < until) {
    co_await rest(between_role_looks);
    const auto head = co_await config_.ask->ask(config_.head, answers_limit, msg::status_atom::value);
    leads = head && head.value->holds_activation();
  }
  if (!leads)
    co_return "This node could not take over the replicated log: see the daemon's log";
  msg::log_line("standby_step").with("step", "leads").info();
  co_await read_records();
  if (facts_.fence.now.which == facts_.role.own) // written before a crash
    co_return std::string();
  held->gate.bar(msg::write_bar::none); // for this entry; clients are refused until this node serves
  while (!facts_.closed && facts_.fence.now.which != facts_.role.own && runtime::clock::now() < until) {
    const bool written = co_await write_records(true);
    if (written)
      continue;
    co_await rest(between_role_looks);
    co_await read_records(); // it may have been written all the same
  }
  if (facts_.fence.now.which != facts_.role.own)
    co_return "The new epoch could not be written to the log: see the log";
  msg::log_line("standby_step").with("step", "epoch").info();
  co_return std::string();
}

} // namespace holdfast::standby
