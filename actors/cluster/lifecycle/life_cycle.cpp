#include "actors/cluster/lifecycle/life_cycle.hpp"

#include "actors/cluster/lifecycle/life_rules.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

namespace holdfast::cluster {

using boost::asio::awaitable;

life_cycle::life_cycle(const cluster_tools& with, std::function<std::shared_ptr<void>()> owner)
    : cluster_part(with), memory_(*with.config.life_cycle_memory), owner_(std::move(owner)) {
  if (std::exchange(memory_.loaded, true))
    return;
  memory_.removed_id = stored_raft_id(config_.base_root);
  memory_.removal = load_removal(config_.base_root, memory_.removed_id);
  memory_.restored = is_marked_restored(config_.base_root);
  memory_.holds_data = known_.starts > 1; // until the store can be read
  memory_.state = derived_state();
  if (memory_.state != life_state::removed || !config_.routing)
    return;
  // The store can be read before consensus reports the members.
  auto view = std::make_shared<msg::routing_view>();
  view->clustered = view->removed = true;
  view->self_id = known_.state->consensus_id;
  config_.routing->set(std::move(view));
}

life_state life_cycle::derived_state() const {
  const bool joining = known_.join.has_value();
  return life_state_of(*known_.state, {joining, is_removed(), memory_.restored, memory_.holds_data});
}

removal_level life_cycle::known_removal() const {
  if (!known_.state->consensus_enabled)
    return removal_level::none;
  const auto& members = known_.members();
  const auto self = known_.own_raft_id();
  // Until consensus has started, the ID is not known and the record stands.
  auto level = self.empty() || self == memory_.removed_id ? memory_.removal : removal_level::none;
  if (members.removed)
    return removal_level::confirmed;
  if (known_.told_out || known_.was_told_removed() || members.is_gone(members.self))
    level = std::max(level, removal_level::reported);
  return level;
}

/// An active member has a majority behind it, so its word outweighs that of a single peer.
bool life_cycle::is_counted_in() const {
  const auto& role = known_.role;
  if (!known_.is_inside() || role.active.is_nil())
    return false;
  return role.holds_activation() || (!role.leader_silent && known_.is_linked(to_string(role.active)));
}

/// While a join runs or is undone, the files move and belong to either membership.
bool life_cycle::is_settled() const {
  return known_.has_members() && !known_.own_raft_id().empty() && !known_.is_enrolling();
}

void life_cycle::note_removal() {
  auto level = known_removal();
  if (level == removal_level::reported && is_counted_in())
    level = removal_level::none;
  memory_.removal = level;
  memory_.removed_id = level == removal_level::none ? std::string() : known_.own_raft_id();
  known_.removed_id = memory_.removed_id;
  known_.told_out = level != removal_level::none;
}

void life_cycle::enter(life_state next) {
  const auto before = memory_.state.exchange(next);
  if (next == life_state::member || next == life_state::paired)
    memory_.restored = false;
  if (before == next)
    return;
  if (next == life_state::joining) { // another cluster may give this node the same ID again
    memory_.removal = removal_level::none;
    memory_.removed_id.clear();
    known_.removed_id.clear();
    known_.told_out = false;
    read_for_.clear();
  }
  msg::log_line("life_cycle").with("from", life_state_name(before)).with("to", life_state_name(next)).info();
  assert(may_become(before, next));
}

void life_cycle::observe() {
  if (known_.closed)
    return;
  if (is_settled())
    note_removal();
  // The steps of an enrolment pass through settings that are no state of their own.
  if (known_.join.has_value() || !known_.commands.runs(command_kind::enrolment))
    enter(derived_state());
  if (!is_settled() || std::exchange(updating_, true))
    return;
  auto work = [this, owner = owner_()]() -> awaitable<void> {
    const std::shared_ptr<void> done(nullptr, [this](void*) { updating_ = false; });
    co_await update_files();
  };
  runtime::spawn(config_.executor, "cluster.life_cycle", std::move(work));
}

/// What it learns is published by the next observe(), which follows within one look of the actor.
awaitable<void> life_cycle::update_files() {
  if (is_settled() && read_for_ != known_.own_raft_id())
    co_await read_removal();
  while (is_settled() && read_for_ == known_.own_raft_id() && written_ != known_removal()) {
    const auto error = co_await write_removal();
    if (!error.empty())
      break;
  }
  if (!memory_.restored && !restored_cleared_)
    co_await clear_restored();
  const life_state state = memory_.state;
  if (state != life_state::fresh && state != life_state::standalone)
    co_return;
  const auto view = co_await node_.view(msg::consistency::local);
  if (view && config_.user_data)
    memory_.holds_data = !config_.user_data(*view).empty();
}

awaitable<void> life_cycle::read_removal() {
  const auto self = known_.own_raft_id();
  const auto found = std::make_shared<removal_level>(removal_level::none);
  auto read = [found, self, root = config_.base_root]() -> io_error {
    *found = load_removal(root, self);
    return {};
  };
  co_await files_.run(std::move(read));
  if (!is_settled() || self != known_.own_raft_id())
    co_return;
  read_for_ = self;
  written_.reset();
  if (*found > known_removal()) {
    memory_.removal = *found;
    memory_.removed_id = self;
  }
}

awaitable<io_error> life_cycle::write_removal() {
  const auto level = known_removal();
  auto write = [level, self = known_.own_raft_id(), root = config_.base_root] {
    return save_removal(root, self, level);
  };
  auto error = co_await files_.run(std::move(write));
  written_ = error.empty() ? std::optional(level) : std::nullopt;
  msg::log_line("removal_not_saved").track(error);
  co_return error;
}

awaitable<void> life_cycle::clear_restored() {
  auto clear = [root = config_.base_root] { return mark_restored(root, false); };
  const auto error = co_await files_.run(std::move(clear));
  restored_cleared_ = error.empty();
  msg::log_line("restore_mark_not_deleted").track(error);
}

std::optional<msg::cluster_answer> life_cycle::admit(msg::cluster_call& call) {
  observe();
  if (memory_.state != life_state::removed)
    return std::nullopt;
  if (!runs_when_removed(call))
    return refused(outcome::conflict, removed_refusal(config_.name, known_.state->ha_id));
  if (auto* restart = std::get_if<msg::restart_node>(&call))
    restart->force = true; // no quorum depends on it
  return std::nullopt;
}

awaitable<msg::cluster_answer> life_cycle::conclude(std::string_view call, answer_t work) {
  auto out = co_await std::move(work);
  observe();
  if (!out.ok()) {
    const bool leaderless = known_.role.leader.is_nil() || known_.role.leader_silent;
    if (auto advice = advice_without_leader(memory_.state, call); leaderless && !advice.empty())
      out.messages.push_back(std::move(advice));
    co_return out;
  }
  const auto* gone = out.get<msg::removed_member>();
  if (gone == nullptr || gone->consensus_id != known_.state->consensus_id ||
      !known_.state->consensus_enabled || !is_settled())
    co_return out;
  memory_.removal = removal_level::confirmed;
  memory_.removed_id = known_.own_raft_id();
  observe();
  const auto error = co_await write_removal();
  if (!error.empty())
    co_return refused(outcome::unknown, config_.name + " has left the cluster, but could not record it (" +
                                            error + "): repair the disk, then repeat the command");
  co_return out;
}

} // namespace holdfast::cluster
