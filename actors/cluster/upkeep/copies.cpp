#include "actors/cluster/upkeep/copies.hpp"

#include "actors/cluster/upkeep/copied_members.hpp"
#include "actors/runtime/clock.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <utility>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

/// A leader that lives is heard of long before, also by a member that only knows the cluster of long ago.
constexpr auto leaderless_before = 10s;
constexpr auto digest_limit = 800ms;

} // namespace

awaitable<msg::cluster_answer> copies::own_copy(const msg::consensus_status& seen) {
  const auto digest =
      co_await config_.ask->ask(config_.log_writer, digest_limit, msg::digests_atom::value, std::uint64_t{0});
  if (!digest)
    co_return refused(outcome::unavailable, "The log does not respond: " + digest.error);
  co_return msg::cluster_answer::of(msg::copy_reply{has_vote(seen.raft_role), known_.copied,
                                                    !seen.leader_id.empty(), digest.value->last_term,
                                                    digest.value->last_index});
}

/// A copy from before the present roots were made believes none of the members. That they call it is all it learns of
/// them, and enough to know that it is not the whole cluster.
bool copies::calls_of_strangers() {
  const auto& refused = *known_.refusals;
  const auto before = std::exchange(strangers_, refused.count_of(net::refusal::unknown_root) +
                                                    refused.count_of(net::refusal::own_unknown));
  if (strangers_ == before)
    return false;
  if (const auto held = lines_.allow("strangers", runtime::clock::now()))
    msg::log_line("copy_waits")
        .with("for", "members with other roots")
        .with("advice", "this node runs on a copy of its data that is older than the cluster's roots: "
                        "re-enroll it (holdfast system ha enroll URL USER PASSWORD); it stays a member")
        .with("held_back", *held)
        .warn();
  return true;
}

awaitable<void> copies::judge() {
  if (!known_.copied || known_.is_enrolling())
    co_return;
  const auto seen = co_await node_.status(); // of this life: the copy may have been found out a moment ago
  const auto members = known_.members();
  if (!known_.has_members() || (!has_vote(seen.raft_role) && seen.raft_role != raft::role::recovering))
    co_return;
  const auto now = runtime::clock::now();
  if (has_vote(seen.raft_role)) {
    known_.copied = false;
    msg::log_line("copy_votes_again").with("index", seen.commit_index).info();
    co_return;
  }
  if (!seen.leader_id.empty() || !leaderless_since_ || calls_of_strangers())
    leaderless_since_ = now;
  if (now - *leaderless_since_ < leaderless_before || members.joint)
    co_return;
  leaderless_since_ = now; // else in vain: asked again after the same time
  std::vector<voter_word> all;
  const msg::member_request request = msg::get_copy_state{};
  for (const auto& member : members.members) {
    if (!member.votes)
      continue;
    msg::cluster_answer answer;
    msg::member_record where;
    where.raft_id = to_string(member.id);
    where.api_url = known_.api_url_of(where.raft_id);
    if (member.id == members.self)
      answer = co_await own_copy(seen);
    else
      answer = co_await others_.ask(where, request, 2s);
    const auto* told = answer.get<msg::copy_reply>();
    if (!told || told->leader) {
      msg::log_line("copy_waits")
          .with("for", where.raft_id)
          .with("advice",
                "this node runs on a copy of its data and cannot vote until a leader has verified it: start "
                "the other members; if they are permanently lost, see holdfast ha recover")
          .warn();
      co_return;
    }
    all.push_back({where.raft_id, told->votes, told->copied, told->last_term, told->last_index});
  }
  if (!known_.is_enrolling() && votes_again(std::move(all), to_string(members.self)))
    co_await vote_again(members);
}

awaitable<void> copies::vote_again(const msg::members_info& members) {
  msg::log_line("copies_agreed")
      .with("what", "a majority of the members run on copies of their data; those with the longest log vote "
                    "again, and writes that none of them has are lost")
      .critical();
  group_plan plan;
  plan.self = members.self;
  plan.cluster = members.cluster;
  plan.votes_again = true;
  if (const auto error = co_await node_.begin_life(std::move(plan)); !error.empty())
    msg::log_line("copy_does_not_vote").with("reason", error).error();
}

} // namespace holdfast::cluster
