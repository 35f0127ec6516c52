#include "actors/cluster/upkeep/start_comparison.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "nodefiles/start_count.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <map>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto ask_links_limit = 800ms;
constexpr auto starts_limit = 1s;
/// Short until an election can take place, then as long as it takes until there is an active.
constexpr auto in_haste = 2s;
constexpr auto short_rest = 20ms;
constexpr auto long_rest = 500ms;
/// One that has just started knows more a moment later.
constexpr auto ask_again_after = 100ms;

} // namespace

bool start_comparison::is_due(bool linked) {
  if (begun_ || known_.starts_settled || !known_.state->consensus_enabled || known_.join.has_value() ||
      !known_.has_members() || !linked)
    return false;
  begun_ = true;
  return true;
}

awaitable<void> start_comparison::compare() {
  try {
    co_await ask_the_others();
  } catch (const std::exception& failure) {
    runtime::rethrow_cancellation(failure);
    msg::log_line("starts_not_compared").with("reason", failure.what()).warn();
  }
}

/// Ends when the active, who has every record, found nothing wrong; until then this start is told to nobody,
/// so that no answer speaks of it.
awaitable<void> start_comparison::ask_the_others() {
  using clock = runtime::clock;
  const msg::member_request request = msg::get_membership{known_.own_raft_id()};
  std::map<std::string, clock::time_point> asked;
  const auto began = clock::now();
  const bool copied = known_.copied; // then it is known, and dealt with
  while (!known_.closed && !known_.role.holds_activation()) {
    const auto links = co_await config_.ask->ask(config_.links, ask_links_limit, msg::status_atom::value);
    const auto rows = links ? *links.value : std::vector<msg::link_row>{};
    for (const auto& row : rows) {
      if (!row.up || clock::now() - asked[row.peer] < ask_again_after)
        continue;
      msg::member_record where;
      where.raft_id = row.peer;
      where.api_url = known_.api_url_of(row.peer);
      const auto answer = co_await others_.ask(where, request, starts_limit);
      asked[row.peer] = clock::now();
      const auto* reply = answer.get<msg::membership_reply>();
      if (!reply)
        continue;
      const auto own = co_await node_.status();
      if (own.node_id.empty()) // consensus did not answer
        continue;
      const auto told = reply->starts;
      // One that recovers knows what it lacks, and the leader soon does.
      const bool lacks = own.raft_role != raft::role::recovering && own.last_index < reply->acknowledged;
      if (told >= known_.starts || lacks)
        co_return co_await take_later_start(std::max(told, known_.starts), !copied);
      if (reply->active) {
        known_.starts_settled = true;
        co_return;
      }
    }
    co_await runtime::sleep_for(clock::now() - began < in_haste ? short_rest : long_rest);
  }
  known_.starts_settled = true;
}

/// The disk is from before a start that the others know of, or from before what this one acknowledged. The
/// vote goes first, then the number is kept.
awaitable<void> start_comparison::take_later_start(std::uint64_t told, bool recover) {
  const auto counted = std::exchange(known_.starts, told + 1);
  known_.starts_settled = true;
  if (recover && known_.has_members()) {
    msg::log_line("machine_rolled_back")
        .with("start", counted)
        .with("known_starts", told)
        .with("advice", "this member's data was rolled back: it does not vote or count toward quorum until "
                        "the cluster has verified its log; never restore a member, enroll it again")
        .critical();
    group_plan plan;
    plan.self = known_.members().self;
    plan.cluster = known_.members().cluster;
    plan.copied = true;
    if (const auto error = co_await node_.begin_life(std::move(plan)); !error.empty())
      msg::log_line("rolled_back_not_recovered")
          .with("reason", error)
          .with("advice", "restart this member")
          .raise();
    known_.copied = true; // now: of the life before, copies::judge() would take it back
  }
  auto save = [root = config_.base_root, starts = known_.starts] {
    return save_start_count(real_files(), root, starts);
  };
  if (const auto error = co_await files_.run(std::move(save)); !error.empty())
    msg::log_line("start_count").with("reason", error).error();
}

} // namespace holdfast::cluster
