#include "actors/cluster/removal.hpp"

#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "actors/runtime/clock.hpp"
#include "store/fault_tolerance.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

/// What the active may take: reachability, the change and its fate, the record.
constexpr auto remove_limit = 35s;
/// For files that are on their way: members tell twice a second what they hold.
constexpr auto files_limit = 3s;
/// For the look that follows a write of this node.
constexpr auto next_look_limit = 2s;

std::string removal_warning(std::string size, const std::string& endangered) {
  if (endangered.empty())
    return size;
  return size + (size.empty() ? "" : "; ") +
         "files stored only on the removed member are lost: holdfast files status lists them";
}

} // namespace

/// REM-06: would those that are left, as far as they answer right now, still make a majority? Empty, or why
/// not.
awaitable<std::string> removal::strands(const std::string& leaving, const msg::consensus_status& raw) {
  const auto asked = co_await config_.ask->ask(config_.links, 500ms, msg::status_atom::value);
  std::size_t voters = 0;
  std::size_t answering = 0;
  const auto patience =
      std::chrono::duration_cast<std::chrono::milliseconds>(config_.limits.election_timeout_min).count();
  for (const auto& member : known_.members() ? known_.members()->members : std::vector<msg::member_info>{}) {
    const auto id = to_string(member.id);
    if (!member.votes || id == leaving)
      continue;
    ++voters;
    bool up = id == raw.node_id;
    if (asked && !up) {
      for (const auto& row : *asked.value)
        up = up || (row.peer == id && row.up);
      for (const auto& row : raw.progress)
        up = up && (row.id != id || row.silent_ms < patience);
    }
    answering += up ? 1 : 0;
  }
  if (answering >= voters / 2 + 1)
    co_return std::string{};
  co_return "The " + std::to_string(voters) + " remaining voting members need a quorum of " +
      std::to_string(voters / 2 + 1) + ", and " + std::to_string(answering) +
      " of them are reachable: the cluster would stop. Bring the others back, or remove the lost members "
      "first (?force=true only if they never come back)";
}

/// Whether files could be lost with the vote of that member, at the latest after `wait`. Empty, or why.
awaitable<std::string> removal::endangers_files(std::string leaving, std::chrono::milliseconds wait) {
  const auto members = known_.members() ? known_.members()->members : std::vector<msg::member_info>{};
  const bool votes = std::any_of(members.begin(), members.end(), [&leaving](const msg::member_info& member) {
    return member.votes && to_string(member.id) == leaving;
  });
  if (!votes)
    co_return std::string{};
  co_await held_.last_name(); // the first file may be younger than the last look
  const auto deadline = runtime::clock::now() + wait;
  for (;;) {
    const auto seen = co_await node_.status();
    held_.watch(nullptr, seen);
    auto why = held_.vote_defect(seen);
    if (why.empty() || known_.closed || runtime::clock::now() >= deadline)
      co_return why;
    co_await runtime::sleep_for(100ms);
  }
}

/// Calls are judged by the records of the last look. The next one must not find the token that a removal has ended.
awaitable<void> removal::until_seen(std::function<bool()> shown) {
  const auto deadline = runtime::clock::now() + next_look_limit;
  while (!known_.closed && !shown() && runtime::clock::now() < deadline)
    co_await runtime::sleep_for(5ms);
  if (!known_.closed && !shown())
    msg::log_line("removal_seen_late")
        .with("advice", "this node has not reloaded its records yet, and accepts the old token until it does")
        .warn();
}

/// One that follows and is no member: of a pair, or from when this cluster was one.
awaitable<msg::cluster_answer> removal::remove_standby(msg::remove_member call, bool active) {
  const bool elsewhere = !active && known_.records.has_standbys;
  if (elsewhere && !known_.state->consensus_enabled)
    co_return refused(outcome::conflict,
                      "This node is a standby: run the command on the active node of the pair");
  if (elsewhere)
    co_return co_await others_.relay(call, remove_limit);
  const auto token = known_.records.token.current;
  auto answer = co_await records_.forget_standby(std::move(call.who), std::move(call.principal));
  const std::function<bool()> ended = [&] { return token.empty() || known_.records.token.current != token; };
  if (answer.ok() && !known_.records.roots.empty()) // without roots no token ends
    co_await until_seen(ended);
  co_return answer;
}

/// REM-01..09.
awaitable<msg::cluster_answer> removal::remove(msg::remove_member call) {
  const auto& wanted = call.who;
  const auto raw = co_await node_.status_for_command();
  const msg::member_record* found = nullptr;
  for (const auto& [id, record] : known_.records.members) {
    if (id == wanted || net::same_address(record.consensus_addr, wanted))
      found = &record;
    else if (!wanted.empty() && (record.drp_id == wanted || record.name == wanted)) // REM-02
      co_return refused(outcome::not_found, wanted + " is the id of the server whose ConsensusID is " + id +
                                                ": remove takes the ConsensusID");
  }
  const bool alone = found == nullptr && wanted == known_.state->consensus_id;
  if (found == nullptr && !alone) // REM-08, unless it is a standby
    co_return co_await remove_standby(std::move(call), raw.active_id == raw.node_id);
  if (alone || found->raft_id == raw.active_id) // REM-04
    co_return refused(outcome::conflict,
                      "This is the active node and cannot be removed; fail over to another member first "
                      "(ha transfer)");
  if (raw.active_id != raw.node_id || raw.active_id.empty())
    co_return co_await others_.relay(call, remove_limit);
  const auto record = *found;
  std::string stranded;
  if (!call.force)
    stranded = co_await strands(record.raft_id, raw);
  if (!stranded.empty())
    co_return refused(outcome::conflict, stranded);
  const auto endangered = co_await endangers_files(record.raft_id, call.force ? 0s : files_limit);
  if (!endangered.empty() && !call.force)
    co_return refused(outcome::conflict,
                      "Files could be lost with this member: " + endangered +
                          ". Wait until they are copied (holdfast files status), or repeat with "
                          "?force=true and lose the files stored only there");
  raft::membership_change change;
  change.kind = raft::change_kind::remove;
  change.id = raft::parse_node_id(record.raft_id).value_or(raft::node_id{});
  change.force = call.force;
  const auto done = co_await node_.change_members_surely(change);
  if (done.unknown)
    co_return refused(outcome::unknown,
                      "It is not yet known whether the member was removed: " + done.reason +
                          ": check the peers once the cluster has an active node, then repeat the command");
  if (!done.done) {
    const auto seen = co_await node_.status(); // the same was asked twice, and the other one did it
    const bool gone = !seen.node_id.empty() && std::find(seen.members.begin(), seen.members.end(),
                                                         record.raft_id) == seen.members.end();
    if (!gone)
      co_return refused(outcome::conflict,
                        "The member was not removed: " + done.reason +
                            " (repeat with ?force=true only if the others are permanently lost)");
  }
  const bool forgotten = co_await records_.forget(record, call.principal);
  if (!forgotten) // the leader's own look completes it
    co_return refused(outcome::unavailable,
                      "The member was removed, but its credentials (roots, token) are not revoked yet: "
                      "repeat the command until it succeeds");
  const std::function<bool()> unknown = [&] { return known_.records.by_raft_id(record.raft_id) == nullptr; };
  co_await until_seen(unknown);
  const auto left = known_.members() ? known_.members()->members.size() : 0;
  const auto warning = removal_warning(msg::size_warning(left), endangered);
  msg::log_line("member_removed")
      .with("member", record.consensus_id)
      .with("address", record.consensus_addr)
      .with("warning", warning)
      .info();
  co_return msg::cluster_answer::of(msg::removed_member{record.consensus_id, record.consensus_addr, warning});
}

} // namespace holdfast::cluster
