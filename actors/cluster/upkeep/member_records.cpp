#include "actors/cluster/upkeep/member_records.hpp"

#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/cluster/trust_view.hpp"
#include "actors/runtime/clock.hpp"
#include "crypto/trust_roots.hpp"
#include "net/tls/signature.hpp"
#include "store/standby_records.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto record_read_limit = 800ms;
constexpr auto seldom = 30s; ///< between records that the active may never keep

/// A removed member keeps the keys of the roots it held: from now on these vouch for members with a known key alone,
/// and the active replaces them. Nothing when the cluster has no roots.
std::optional<msg::trust_record> distrust_after(const msg::cluster_facts& facts, const std::string& removed,
                                                std::string principal) {
  if (facts.roots.empty())
    return std::nullopt;
  const auto roots = net::to_certificates(facts.roots);
  const auto newest = net::rank_of(roots).newest;
  msg::trust_record out = facts.trust;
  out.drop = facts.trust.drop && std::ranges::any_of(roots, [&facts](const net::certificate& root) {
               return root.info().root_number < facts.trust.cut_below; // they are still to go
             });
  out.cut_below = newest + 1;
  out.why = "removed " + removed;
  out.by = std::move(principal);
  out.time_ms = static_cast<std::uint64_t>(msg::wall_ms());
  return out;
}

/// What that node could still do with what it keeps. A former standby of a pair is registered by its key, which opens the
/// whole log.
void end_trust(const msg::object_view& view, const std::string& node, msg::transaction& tx) {
  const std::string prefix(msg::cluster_prefix);
  const auto standby = std::string(msg::standby_keys) + node;
  const bool follows = view.get(prefix, standby) != nullptr;
  if (follows)
    tx.mutations.push_back({prefix, standby, std::nullopt});
  const auto facts = msg::read_cluster_facts(view);
  const auto cut = distrust_after(facts, node, tx.principal);
  if (!cut)
    return;
  tx.mutations.push_back({prefix, std::string(msg::trust_key), to_json(*cut)});
  // A removed member gets no more entries, but the stream of a standby may still bring it this one.
  std::optional<std::string> token;
  if (const auto next = token_after_removal(facts); next && !follows)
    token = to_json(*next);
  tx.mutations.push_back({std::string(msg::cluster_secrets_prefix), std::string(msg::token_key), token});
}

} // namespace

/// What a member says of itself. Judged by what stands in the store, and written only while that stands
/// there.
awaitable<msg::cluster_answer> member_records::take(msg::member_record record, std::string caller) {
  const auto key = msg::member_key(record.consensus_id);
  const auto read =
      co_await config_.ask->ask(config_.replay, 5s, msg::read_atom::value, msg::consistency::local);
  if (!read || !read.value->view)
    co_return refused(outcome::unavailable, "The members' records cannot be read now: try again in a moment");
  const auto object = read.value->view->get(msg::cluster_prefix, key);
  msg::member_record stored;
  const bool known = object && msg::parse_record(object->json, stored);
  if (!may_write_record(record, known ? &stored : nullptr, caller, known_.records.format())) {
    msg::log_line("foreign_record_refused").with("sender", caller).with("record", record.consensus_id).warn();
    co_return refused(outcome::forbidden,
                      "The record of " + record.consensus_id +
                          " does not belong to the sender; a member may write only its own record");
  }
  co_return co_await replace(object, std::move(record));
}

awaitable<msg::cluster_answer> member_records::replace(msg::object_ref seen, msg::member_record record) {
  const auto key = msg::member_key(record.consensus_id);
  msg::transaction tx;
  msg::precondition before{std::string(msg::cluster_prefix), key, msg::expectation::absent, {}};
  if (seen) {
    before.expect = msg::expectation::revision;
    before.rev = seen->rev;
  }
  tx.preconditions.push_back(std::move(before));
  tx.mutations.push_back({std::string(msg::cluster_prefix), key, to_json(record)});
  const auto written = co_await node_.write(std::move(tx));
  if (written.status != msg::write_status::applied)
    co_return refused(outcome::unavailable, "The member's record was not written: " + written.reason);
  co_return msg::cluster_answer{};
}

awaitable<msg::cluster_answer> member_records::renew_key(msg::member_record told) {
  const auto raw = net::from_base64(told.public_key);
  if (!raw || !net::public_key::from_raw(*raw))
    co_return refused(outcome::malformed, "PublicKey is not the key of a member");
  // Else whoever has the token takes a living member's place.
  if (told.raft_id == known_.own_raft_id() || known_.is_linked(told.raft_id))
    co_return refused(outcome::conflict,
                      "Member " + told.consensus_id +
                          " is connected to the active node with its current key: if that is another "
                          "server, stop it and repeat the command");
  const auto read =
      co_await config_.ask->ask(config_.replay, 5s, msg::read_atom::value, msg::consistency::linear);
  if (!read || !read.value->view)
    co_return refused(outcome::unavailable, "The members' records cannot be read now: try again in a moment");
  auto object = read.value->view->get(msg::cluster_prefix, msg::member_key(told.consensus_id));
  msg::member_record stored;
  const auto is_it = [&told](const msg::member_info& one) { return to_string(one.id) == told.raft_id; };
  const bool member = object && msg::parse_record(object->json, stored) && stored.raft_id == told.raft_id &&
                      known_.members() && std::ranges::any_of(known_.members()->members, is_it);
  if (!member)
    co_return refused(outcome::not_found, "Node " + told.consensus_id + " is not a member of this cluster");
  stored.public_key = told.public_key;
  auto out = co_await replace(std::move(object), std::move(stored));
  if (out.ok())
    msg::log_line("member_key_renewed").with("member", told.consensus_id).warn();
  co_return out;
}

/// Unless the record is another's by now: the same node may have come back meanwhile, under the same ConsensusID.
/// With the record go the trust in all roots that the member knew, and the cluster's token, in whose place the
/// rotation puts one of another holder (REM-07, TOK-04).
awaitable<bool> member_records::forget(msg::member_record gone, std::string principal) {
  constexpr int tries = 3; // the leader's look may do the same in this moment
  for (int i = 0; i < tries; ++i) {
    const auto status = co_await try_to_forget(gone, principal);
    if (status != msg::write_status::conflict)
      co_return status == msg::write_status::applied;
  }
  co_return false;
}

awaitable<msg::write_status> member_records::try_to_forget(msg::member_record gone, std::string principal) {
  const std::string prefix(msg::cluster_prefix);
  const auto key = msg::member_key(gone.consensus_id);
  const auto read = co_await config_.ask->ask(config_.replay, record_read_limit, msg::read_atom::value,
                                              msg::consistency::local);
  if (!read || !read.value->view)
    co_return msg::write_status::not_done;
  const auto object = read.value->view->get(prefix, key);
  msg::member_record record;
  if (!object || !msg::parse_record(object->json, record) || record.raft_id != gone.raft_id)
    co_return msg::write_status::applied;
  msg::transaction tx;
  tx.principal = std::move(principal);
  tx.preconditions.push_back({prefix, key, msg::expectation::revision, object->rev});
  tx.mutations.push_back({prefix, key, std::nullopt});
  end_trust(*read.value->view, gone.consensus_id, tx);
  const auto written = co_await node_.write(std::move(tx));
  co_return written.status;
}

awaitable<msg::cluster_answer> member_records::forget_standby(std::string node, std::string principal) {
  const auto read = co_await config_.ask->ask(config_.replay, record_read_limit, msg::read_atom::value,
                                              msg::consistency::local);
  if (!read || !read.value->view)
    co_return refused(outcome::unavailable,
                      "The records of the standbys cannot be read now: try again in a moment");
  const auto& view = *read.value->view;
  if (!view.get(msg::cluster_prefix, std::string(msg::standby_keys) + node))
    co_return refused(outcome::not_found,
                      "No such member: " + node +
                          "; system/consensus/peers (ha peers) lists them by ConsensusID, and "
                          "system/standby the standbys");
  msg::transaction tx;
  tx.principal = std::move(principal);
  end_trust(view, node, tx);
  const auto written = co_await node_.write(std::move(tx));
  if (written.status != msg::write_status::applied)
    co_return refused(outcome::unavailable, "The standby " + node + " was not removed: " + written.reason +
                                                ": repeat the command in a moment");
  msg::log_line("standby_removed").with("node", node).info();
  co_return msg::cluster_answer::of(
      msg::removed_member{.consensus_id = node,
                          .warning = "If that node keeps running, it can rejoin with its --ha-token: stop "
                                     "it, or restart the others with a new token"});
}

void member_records::note_foreign_key() {
  if (key_lines_.allow("", runtime::clock::now()))
    msg::log_line("member_key_unknown")
        .with(
            "text",
            "raft/member.key does not match the key registered for this node, so the other members refuse it")
        .with("advice", "if that file was lost, or the node restored from an old backup, re-enroll it: "
                        "holdfast system ha enroll URL USER PASSWORD; it stays a member and keeps its data")
        .error();
}

/// What changed with a start (address of the API, its certificate, the version) reaches the others through
/// the active.
awaitable<void> member_records::refresh_own(const msg::consensus_status& status) {
  const auto known = known_.records.members.find(known_.state->consensus_id);
  if (known == known_.records.members.end() || !known_.members() || known_.members()->removed)
    co_return;
  auto own = record_of(*known_.state, known_, config_);
  const auto& stored = known->second;
  if (own == stored) {
    told_in_vain_ = 0;
    co_return;
  }
  const bool active = !status.active_id.empty() && status.active_id == status.node_id;
  if (!active && has_foreign_key(known_, config_)) {
    note_foreign_key();
    co_return;
  }
  // An active of version 0.1.0 does not keep what it does not know: it is not told twice a second for ever.
  constexpr int told_often_enough = 5;
  const auto now = runtime::clock::now();
  if (told_in_vain_ >= told_often_enough && now - told_at_ < seldom && own == last_accepted_)
    co_return;
  told_at_ = now;
  if (co_await announce(status)) {
    ++told_in_vain_;
    last_accepted_ = std::move(own);
  }
}

awaitable<bool> member_records::announce(const msg::consensus_status& status) {
  const auto record = record_of(*known_.state, known_, config_);
  if (!status.active_id.empty() && status.active_id == status.node_id) {
    msg::transaction tx;
    tx.mutations.push_back(
        {std::string(msg::cluster_prefix), msg::member_key(record.consensus_id), to_json(record)});
    co_return (co_await node_.write(std::move(tx))).status == msg::write_status::applied;
  }
  if (const auto* active = known_.records.by_raft_id(status.active_id)) {
    const auto where = *active;
    const msg::member_request request = msg::put_member_record{record};
    const auto answer = co_await others_.ask(where, request, 5s);
    co_return answer.ok();
  }
  co_return false;
}

} // namespace holdfast::cluster
