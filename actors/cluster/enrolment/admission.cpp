// Requirements: ENR-06, ENR-12, ENR-13, ENR-14, ENR-16.
#include "actors/cluster/enrolment/admission.hpp"

#include "actors/cluster/enrolment/reach_trial.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "crypto/digest.hpp"
#include "crypto/trust_roots.hpp"
#include "net/tls/signature.hpp"
#include "store/fault_tolerance.hpp"
#include "util/base64.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto admission_limit = 60s;

bool read_candidate(const std::string& body, candidate& out, std::string& phase) {
  rapidjson::Document doc;
  if (!msg::parse_object(body, doc))
    return false;
  const auto record = doc.FindMember("Record");
  if (record == doc.MemberEnd() || !msg::parse_record(msg::json_of(record->value), out.record))
    return false;
  phase = msg::text_at(doc, "Phase");
  out.ha_id = msg::text_at(doc, "HaID");
  out.load_balanced = msg::flag_at(doc, "LoadBalanced");
  out.virt_addr = msg::text_at(doc, "VirtAddr");
  out.oldest_protocol = msg::number_at(doc, "Protocol");
  out.protocol = std::max(out.oldest_protocol, msg::number_at(doc, "NewestProtocol"));
  out.log = {msg::number_at(doc, "LogIndex"), static_cast<std::uint32_t>(msg::number_at(doc, "LogChain"))};
  return true;
}

/// Without a vote, at the newcomer's address, under another id.
std::optional<raft::node_id> stale_learner(const msg::members_ptr& members,
                                           const raft::membership_change& newcomer) {
  if (members) {
    for (const auto& member : members->members) {
      if (!member.votes && net::same_address(member.address, newcomer.address) && member.id != newcomer.id)
        return member.id;
    }
  }
  return std::nullopt;
}

/// The member a change wants is there already.
bool has_learner_or_voter(const msg::members_ptr& members, const raft::membership_change& wanted) {
  return members &&
         std::any_of(members->members.begin(), members->members.end(), [&](const msg::member_info& member) {
           return member.id == wanted.id && net::same_address(member.address, wanted.address);
         });
}

/// Without the records nobody stands behind any more, which the leader takes out when it comes to it.
msg::cluster_facts members_only(msg::cluster_facts facts, const msg::members_info& members) {
  std::erase_if(facts.members, [&](const auto& known) {
    return std::none_of(members.members.begin(), members.members.end(), [&](const msg::member_info& member) {
      return to_string(member.id) == known.second.raft_id;
    });
  });
  return facts;
}

} // namespace

std::string proof_text(const std::string& nonce, const std::string& fingerprint) {
  return "holdfast-prove|" + nonce + "|" + fingerprint;
}

/// A handshake from this node's consensus address with the candidate's door. Empty, or why not.
awaitable<std::string> admission::reach(std::string candidate_id, std::string address) {
  std::string why;
  const auto where = net::parse_address(address, why);
  const auto own = net::parse_address(known_.state->consensus_addr, why);
  if (!where || !own)
    co_return why;
  if (!known_.credentials)
    co_return "this member has no peer connections yet: try again in a moment";
  net::peer_settings settings;
  settings.cluster_id = trial_cluster;
  settings.node_id = known_.own_raft_id();
  settings.own = *own;
  const auto shown = *known_.credentials; // they may be renewed meanwhile
  co_return co_await try_reach(config_.executor, settings, shown, candidate_id, *where);
}

/// Open to everybody: it says nothing but that this node holds the cluster's root key.
awaitable<msg::cluster_answer> admission::prove(msg::prove_cluster call) {
  rapidjson::Document doc;
  const auto nonce = msg::parse_object(call.body, doc) ? msg::text_at(doc, "Nonce") : std::string();
  if (nonce.size() < 16 || nonce.size() > 128)
    co_return refused(400, "Nonce must have 16 to 128 characters");
  if (!known_.state->consensus_enabled || known_.state->roots.empty())
    co_return refused(409, "This node is not in a cluster");
  const auto root = net::to_credential(known_.state->roots.front());
  const auto fingerprint =
      nonce.starts_with(own_certificate_nonce) ? config_.own_fingerprint() : config_.api_fingerprint();
  const auto signature = net::sign(root.key, proof_text(nonce, fingerprint));
  msg::cluster_answer out;
  out.json = msg::json_object()
                 .text("Signature",
                       net::to_base64({reinterpret_cast<const char*>(signature.data()), signature.size()}))
                 .text("Root", known_.state->roots.front().data.front())
                 .take();
  co_return out;
}

/// One candidate at a time (ENR-16): from its check until it was added, gave up, or took too long.
awaitable<msg::cluster_answer> admission::admit(msg::admit_node call) {
  const auto now_ms = static_cast<std::uint64_t>(msg::wall_ms());
  const auto& token = known_.records.token;
  const bool known = (!token.current.empty() && net::same_secret(call.token, token.current)) ||
                     (!token.previous.empty() && now_ms < token.previous_until_ms &&
                      net::same_secret(call.token, token.previous));
  if (!known)
    co_return refused(401, "The cluster token is not valid: get a new introduction from the cluster");
  candidate who;
  std::string phase;
  if (!read_candidate(call.body, who, phase))
    co_return refused(400, "The candidate's record cannot be read");
  const auto raw = co_await node_.status();
  if (raw.active_id.empty() || raw.active_id != raw.node_id) { // ENR-13
    const auto* active = known_.records.by_raft_id(raw.active_id);
    co_return refused(active != nullptr ? 409 : 503,
                      active != nullptr ? "This node is not the active node, which is " +
                                              member_label(active->consensus_id, *active) + " at " +
                                              active->api_url + ": enroll there"
                                        : "The cluster has no active node now: try again in a moment");
  }
  if (phase == "renew") // it is a member, and stays the same one
    co_return co_await records_.renew_key(std::move(who.record));
  if (known_.newcomers_wait)
    co_return refused(409,
                      "The cluster is finishing an upgrade or changing its settings: try again in a moment");
  const auto now = runtime::clock::now();
  const bool taken = under_way_ && now < ends_ && consensus_id_ != who.record.consensus_id;
  if (taken)
    co_return refused(409,
                      "The cluster is busy enrolling " + consensus_id_ + ": try again when that is done");
  if (phase == "cancel") {
    under_way_ = false;
    msg::cluster_answer out;
    out.json = "{}";
    co_return out;
  }
  if (phase == "check") {
    under_way_ = true;
    consensus_id_ = who.record.consensus_id;
    ends_ = now + admission_limit;
    const auto mine = ++number_;
    auto out = co_await check(who);
    if (mine == number_)
      under_way_ = out.status < 400;
    co_return out;
  }
  if (phase != "add" || !under_way_ || consensus_id_ != who.record.consensus_id)
    co_return refused(409, "No admission is in progress for this node: start again");
  ends_ = now + admission_limit;
  const auto mine = number_;
  auto out = co_await add(who);
  if (mine == number_)
    under_way_ = false;
  co_return out;
}

awaitable<msg::cluster_answer> admission::check(const candidate& who) {
  const auto read =
      co_await config_.ask->ask(config_.replay, 5s, msg::read_atom::value, msg::consistency::linear);
  if (!read || !read.value->view)
    co_return refused(503, "The cluster cannot be read now: try again in a moment");
  if (!known_.members() || known_.members()->joint)
    co_return refused(409, "The membership is changing right now: try again in a moment");
  const auto cluster = members_only(msg::read_cluster_facts(*read.value->view), *known_.members());
  const auto reasons =
      refuse_candidate(who, cluster, record_of(*known_.state, known_, config_), config_.limits.max_members);
  if (!reasons.empty())
    co_return refused(422, reasons);
  auto allowed = co_await entitlement_.allowed(known_.state->ha_id, who.record); // ENR-06
  if (allowed.status >= 400)
    co_return allowed;
  const auto& address = who.record.consensus_addr;
  if (const auto error = co_await reach(who.record.consensus_id, address); !error.empty()) // ENR-14
    co_return refused(422, "Member " + known_.state->consensus_addr + " cannot reach the node at " + address +
                               ": " + error + ": allow traffic in both directions, then repeat the command");
  const auto api_error = co_await try_api(config_.executor, who.record.api_url);
  if (!api_error.empty())
    co_return refused(422, api_error);
  std::vector<std::string> list;
  const auto members = known_.members(); // they may change while one is asked
  for (const auto& member : members->members) {
    const auto id = to_string(member.id);
    const auto* record = cluster.by_raft_id(id);
    list.push_back(msg::json_object()
                       .text("RaftID", id)
                       .text("ConsensusID", known_.to_consensus_id(id))
                       .text("ConsensusAddr", member.address)
                       .text("ApiUrl", record != nullptr ? record->api_url : "")
                       .text("PublicKey", record != nullptr ? record->public_key : "")
                       .take());
    if (record == nullptr || id == known_.own_raft_id() || !known_.is_linked(id))
      continue; // a member that is down may be enrolled around
    const auto where = *record;
    const auto body = msg::json_object()
                          .text("Verb", "reach")
                          .text("Node", who.record.consensus_id)
                          .text("Address", address)
                          .take();
    const auto seen = co_await others_.ask(where, body, 5s);
    if (seen.status == 422)
      co_return refused(422, "Member " + where.consensus_addr + " cannot reach the node at " + address +
                                 ": " + (seen.messages.empty() ? "" : seen.messages.front()) +
                                 ": allow traffic in both directions, then repeat the command");
  }
  const bool keeps_log = co_await has_beginning(who.log);
  const auto incarnation = next_incarnation(*members);
  raft_id_ = raft_id_of(who.record.consensus_id, incarnation);
  msg::cluster_answer out;
  out.json = msg::json_object()
                 .text("ClusterID", to_string(members->cluster))
                 .text("RaftID", raft_id_)
                 .number("Incarnation", incarnation)
                 .flag("KeepsLog", keeps_log)
                 .raw("Members", msg::json_list(list))
                 .take();
  co_return out;
}

awaitable<bool> admission::has_beginning(log_end theirs) {
  if (theirs.index == 0)
    co_return false;
  const auto own = co_await config_.ask->ask(config_.log_writer, 5s, msg::digests_atom::value, theirs.index);
  const bool alike = own && begins_alike(theirs, *own.value);
  co_return alike;
}

/// Learner first, so that nobody waits for a member that has yet to catch up (ENR-12); the leader promotes
/// it.
awaitable<msg::cluster_answer> admission::add(const candidate& who) {
  if (who.record.format < known_.records.format()) // an upgrade was finished since its check
    co_return refused(409, "The cluster moved to a newer format meanwhile: start again");
  raft::membership_change change;
  change.kind = raft::change_kind::add_learner;
  change.id = raft::parse_node_id(who.record.raft_id).value_or(raft::node_id{});
  change.address = who.record.consensus_addr;
  change.observer = who.record.observer;
  if (who.record.raft_id != raft_id_ ||
      who.record.raft_id != raft_id_of(who.record.consensus_id, who.record.incarnation))
    co_return refused(400, "RaftID is not the one that this admission began with: start again");
  if (const auto stale = stale_learner(known_.members(), change)) { // of an attempt that was given up
    raft::membership_change undo;
    undo.kind = raft::change_kind::remove;
    undo.id = *stale;
    co_await node_.change_members(undo);
  }
  msg::admin_result added;
  added.done = has_learner_or_voter(known_.members(), change); // asked for once more
  if (!added.done)
    added = co_await node_.change_members_surely(change);
  if (added.unknown)
    co_return refused(504, "It is not yet known whether the node was added: " + added.reason +
                               ": this resolves automatically once the cluster has an active node");
  if (!added.done)
    co_return refused(409, "The node could not be added: " + added.reason);
  msg::transaction tx;
  tx.mutations.push_back(
      {std::string(msg::cluster_prefix), msg::member_key(who.record.consensus_id), to_json(who.record)});
  const auto written = co_await node_.write(std::move(tx));
  const auto after = co_await node_.status();
  const bool still_active = !after.active_id.empty() && after.active_id == after.node_id;
  const bool lost =
      written.status != msg::write_status::applied && written.status != msg::write_status::unknown;
  if (lost && still_active) { // another one's active lets the newcomer write its record by itself
    raft::membership_change undo;
    undo.kind = raft::change_kind::remove;
    undo.id = change.id;
    co_await node_.change_members(undo);
    co_return refused(503, "The member's record could not be written: " + written.reason);
  }
  msg::log_line("member_added")
      .with("member", who.record.consensus_id)
      .with("address", who.record.consensus_addr)
      .with("warning", msg::size_warning(known_.members() ? known_.members()->members.size() : 0))
      .info();
  msg::cluster_answer out;
  out.json = "{}";
  co_return out;
}

} // namespace holdfast::cluster
