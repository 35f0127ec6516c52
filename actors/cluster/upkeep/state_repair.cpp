#include "actors/cluster/upkeep/state_repair.hpp"

#include "actors/runtime/clock.hpp"
#include "nodefiles/damaged_log.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

/// Between two looks of a member that stays out of service at what the others have.
constexpr auto compare_pause = 5s;
/// After a comparison that decided nothing. Without writes no further state hash comes, so the same one is compared again.
constexpr auto undecided_pause = 2s;

/// A newcomer that has its vote: what it doubts of the log's past keeps it from finishing its join.
bool votes_here(const msg::members_info& members) {
  return std::any_of(members.members.begin(), members.members.end(), [&](const msg::member_info& member) {
    return member.id == members.self && member.votes;
  });
}

std::string text_of(const msg::state_digest& digest) {
  return fmt::format("{:016x}/{:016x}", digest.commands, digest.contents);
}

constexpr const char* state_advice =
    "this node has stopped serving and will not retry the repair; find out which members are inconsistent, "
    "then remove each and enroll it again to replay the log";

} // namespace

/// Asked by a member that compares. One that doubts its own state makes this node compare as well: it may be
/// the one that is wrong.
msg::cluster_answer state_repair::own_verdict(std::uint64_t index, bool doubt) {
  const auto own = config_.verdict ? config_.verdict->own_at(index) : std::nullopt;
  if (own && doubt) // a newcomer may doubt the past: that must not push a newer doubt aside
    doubted_ = std::max(doubted_, index);
  const auto digest = own.value_or(msg::state_digest{});
  return msg::cluster_answer::of(msg::digest_reply{own.has_value(), digest.commands, digest.contents});
}

awaitable<state_repair::comparison> state_repair::compare(std::uint64_t index) {
  const auto own = config_.verdict->own_at(index);
  // While the log is replayed, the members known here may still be those of its beginning, when one alone was a majority.
  const auto seen = co_await node_.status();
  const auto members = known_.members();
  comparison out;
  if (!own || known_.closed || !known_.has_members() || seen.node_id.empty())
    co_return out;
  std::vector<msg::state_digest> others;
  out.agreed = "this node has " + text_of(*own);
  for (const auto& member : members.members) {
    if (!member.votes || member.id == members.self)
      continue;
    msg::member_record where;
    where.raft_id = to_string(member.id);
    where.api_url = known_.api_url_of(where.raft_id);
    const msg::member_request request = msg::get_state_digest{index, config_.verdict->differs == index};
    const auto answer = co_await others_.ask(where, request, 2s);
    const auto* reply = answer.get<msg::digest_reply>();
    if (!reply || !reply->known)
      continue;
    others.push_back({reply->commands, reply->contents});
    out.agreed += ", " + known_.to_consensus_id(where.raft_id) + " has " + text_of(others.back());
  }
  out.found = judge_state(*own, others, seen.voters);
  if (out.found == state_judgement::undecided && std::exchange(undecided_at_, index) != index)
    msg::log_line("state_undecided")
        .with("index", index)
        .with("what", out.agreed)
        .with("advice", "no majority of the members reported the same state; retrying")
        .warn();
  co_return out;
}

awaitable<bool> state_repair::judge_if_doubted() {
  if (!config_.verdict || !known_.has_members() || (known_.join.has_value() && !votes_here(known_.members())))
    co_return false;
  co_await take_equal_state();
  if (known_.closed || !known_.has_members())
    co_return false;
  const auto doubted = runtime::clock::now() >= doubt_again_ ? std::exchange(doubted_, 0) : 0;
  const auto differs = config_.verdict->differs.load();
  const auto at = differs != 0 ? differs : doubted;
  const auto gave_up = repairs_.gave_up_at();
  const bool may_repair = repairs_.may_repair(static_cast<std::uint64_t>(msg::wall_ms()));
  if (at == 0 && gave_up != 0 && config_.verdict->same < gave_up) // started again, with a state that is wrong
    caf::anon_send(config_.replay, msg::judged_atom::value, gave_up, false);
  const bool mine = differs != 0; // else it is the other one's doubt
  const bool waits = mine && stays_out_at_ == at && !may_repair;
  const auto now = runtime::clock::now();
  if (at == 0 || (waits && now < compare_again_))
    co_return false;
  compare_again_ = now + compare_pause;
  const auto how = co_await compare(at);
  if (known_.closed || !known_.has_members() || (mine && config_.verdict->differs != differs))
    co_return false;
  const bool wrong = how.found == state_judgement::wrong;
  if (how.found == state_judgement::right) {
    co_await take_as_right(at, mine ? at : 0);
  } else if (!mine) {
    if (wrong)
      caf::anon_send(config_.replay, msg::judged_atom::value, at, false);
    else
      keep_doubt(at);
    co_return wrong;
  } else if (!may_repair && (wrong || gave_up != 0)) {
    co_await stay_out(at, how);
  } else if (wrong && !known_.join && known_.role.role != raft::role::leader) {
    co_await repair(at); // a leader has another one take over first: it serves nobody since the doubt
  }
  co_return false;
}

/// The member that doubted may have its answer from the others by now, and then never asks again.
void state_repair::keep_doubt(std::uint64_t index) {
  if (!config_.verdict->own_at(index))
    return;
  doubted_ = std::max(doubted_, index);
  doubt_again_ = runtime::clock::now() + undecided_pause;
}

/// The majority's state at that index is this member's: that ends its doubt at `doubted`, if any, and proves
/// the repairs before. The doubt is named, since while members were asked the next one may have begun.
awaitable<void> state_repair::take_as_right(std::uint64_t index, std::uint64_t doubted) {
  if (doubted != 0)
    caf::anon_send(config_.replay, msg::judged_atom::value, doubted, true);
  if (!repairs_.awaits(index))
    co_return;
  repairs_.note_equal(index);
  co_await keep_repairs();
}

/// A later state hash at which this member's state is the proposer's again is worth a look at the others'.
/// Each one is compared until a majority has spoken.
awaitable<void> state_repair::take_equal_state() {
  const auto same = config_.verdict->same.load();
  const auto differs = config_.verdict->differs.load();
  const bool ends_doubt = differs != 0 && same > differs;
  if (same <= equal_tried_ || same == differs || (!ends_doubt && !repairs_.awaits(same)) ||
      runtime::clock::now() < equal_again_)
    co_return;
  const auto how = co_await compare(same);
  if (known_.closed || !known_.has_members() || config_.verdict->differs != differs)
    co_return;
  if (how.found == state_judgement::undecided) {
    equal_again_ = runtime::clock::now() + undecided_pause;
  } else if (how.found == state_judgement::right) {
    equal_tried_ = same;
    co_await take_as_right(same, ends_doubt ? differs : 0);
  } else if (differs == 0) { // it was the proposer itself, and alone with its state
    caf::anon_send(config_.replay, msg::judged_atom::value, same, false);
  }
}

/// False, and said in the log, when it could not be saved.
awaitable<bool> state_repair::keep_repairs() {
  auto save = [root = config_.base_root, repairs = repairs_] {
    return save_state_repairs(real_files(), root, repairs);
  };
  const auto error = co_await files_.run(std::move(save));
  if (!error.empty())
    msg::log_line("state_repairs_file").with("reason", error).error();
  co_return error.empty();
}

awaitable<void> state_repair::repair(std::uint64_t index) {
  repairs_.note_repair(index, static_cast<std::uint64_t>(msg::wall_ms()));
  const bool counted = co_await keep_repairs();
  if (!counted || known_.closed || !known_.has_members())
    co_return;
  msg::log_line("state_repair").with("index", index).critical();
  group_plan plan;
  plan.self = known_.members().self;
  plan.cluster = known_.members().cluster;
  plan.move = msg::data_move::quarantine_log;
  equal_tried_ = undecided_at_ = 0;
  if (const auto error = co_await node_.begin_life(std::move(plan)); !error.empty())
    msg::log_line("state_repair_failed").with("reason", error).error();
}

/// Nothing this member can do by itself is left: who is right is for people to find out.
awaitable<void> state_repair::stay_out(std::uint64_t index, comparison how) {
  if (stays_out_at_ == index && how.found != state_judgement::wrong)
    co_return; // what was found last says more
  const bool known = std::exchange(stays_out_at_, index) == index;
  const auto what = "the state of node " + known_.state->consensus_id +
                    " differs from the majority's at index " + std::to_string(index) +
                    ", even after its log was quarantined " + std::to_string(repairs_.size()) + " times" +
                    (how.agreed.empty() ? "" : ": " + how.agreed);
  config_.verdict->set_trouble(what + "; " + state_advice);
  if (known)
    co_return;
  msg::log_line("state_not_repaired")
      .with("node", known_.state->consensus_id)
      .with("index", index)
      .with("what", what)
      .with("advice", state_advice)
      .critical();
  if (repairs_.gave_up_at() == 0) {
    repairs_.note_given_up(index);
    co_await keep_repairs();
  }
}

} // namespace holdfast::cluster
