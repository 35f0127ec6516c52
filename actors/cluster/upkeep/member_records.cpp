#include "actors/cluster/upkeep/member_records.hpp"

#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "net/tls/signature.hpp"
#include "util/base64.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto seldom = 30s; ///< between records that the active may never keep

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
  if (!may_write_record(record, known ? &stored : nullptr, caller, known_.records().format())) {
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
                      std::ranges::any_of(known_.members().members, is_it);
  if (!member)
    co_return refused(outcome::not_found, "Node " + told.consensus_id + " is not a member of this cluster");
  stored.public_key = told.public_key;
  auto out = co_await replace(std::move(object), std::move(stored));
  if (out.ok())
    msg::log_line("member_key_renewed").with("member", told.consensus_id).warn();
  co_return out;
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
  const auto known = known_.records().members.find(known_.state->consensus_id);
  if (known == known_.records().members.end() || !known_.has_members() || known_.members().removed)
    co_return;
  auto own = record_of(*known_.state, known_, config_);
  const auto& stored = known->second;
  if (own == stored) {
    told_in_vain_ = 0;
    co_return;
  }
  const bool active = status.holds_activation();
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
  if (status.holds_activation()) {
    msg::transaction tx;
    tx.mutations.push_back(
        {std::string(msg::cluster_prefix), msg::member_key(record.consensus_id), to_json(record)});
    co_return (co_await node_.write(std::move(tx))).status == msg::write_status::applied;
  }
  if (const auto* active = known_.records().by_raft_id(status.active_id)) {
    const auto where = *active;
    const msg::member_request request = msg::put_member_record{record};
    const auto answer = co_await others_.ask(where, request, 5s);
    co_return answer.ok();
  }
  co_return false;
}

} // namespace holdfast::cluster
