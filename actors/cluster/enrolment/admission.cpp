// Requirements: ENR-06, ENR-12, ENR-13, ENR-14, ENR-16.
#include "actors/cluster/enrolment/admission.hpp"

#include "actors/cluster/enrolment/reach_trial.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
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
#include <cassert>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto admission_limit = 60s;
/// For the turn. The checks must fit into the rest of the candidate's 15 s.
constexpr auto candidate_wait = 4s;

candidate candidate_of(const msg::admit_node& call) {
  return {*call.record,
          call.ha_id,
          call.load_balanced,
          call.virt_addr,
          std::max(call.oldest_protocol, call.newest_protocol),
          call.oldest_protocol,
          {call.log_index, static_cast<std::uint32_t>(call.log_chain)},
          call.replaces.value_or("")};
}

/// Without a vote, at the newcomer's address, under another id.
std::optional<raft::node_id> stale_learner(const msg::members_info& members,
                                           const raft::membership_change& newcomer) {
  for (const auto& member : members.members) {
    if (!member.votes && net::same_address(member.address, newcomer.address) && member.id != newcomer.id)
      return member.id;
  }
  return std::nullopt;
}

/// Without the learner that an undone join of this candidate has left behind. add() removes it.
msg::members_info without_abandoned(msg::members_info members, const msg::member_record& newcomer,
                                    const known_facts& known) {
  std::erase_if(members.members, [&](const msg::member_info& member) {
    const auto id = to_string(member.id);
    const auto* record = known.records().by_raft_id(id);
    return !member.votes && !known.is_linked(id) &&
           net::same_address(member.address, newcomer.consensus_addr) &&
           (record == nullptr || record->consensus_id == newcomer.consensus_id);
  });
  return members;
}

/// The member a change wants is there already.
bool has_learner_or_voter(const msg::members_info& members, const raft::membership_change& wanted) {
  return std::ranges::any_of(members.members, [&](const msg::member_info& member) {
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
  const auto where = net::parse_target_address(address, why);
  const auto own = net::parse_address(known_.state->local_addr(), why);
  if (!where || !own)
    co_return why;
  if (!known_.credentials)
    co_return "this member has no peer connections yet: try again in a moment";
  net::peer_settings settings;
  settings.cluster_id = trial_cluster;
  settings.node_id = known_.own_raft_id();
  settings.own = *own;
  const auto shown = *known_.credentials; // they may be renewed meanwhile
  // A member refuses the trial's cluster id, but only after both certificates were accepted.
  const bool member = known_.records().by_raft_id(candidate_id) != nullptr;
  const auto expected = member ? net::hello_verdict::wrong_cluster : net::hello_verdict::welcome;
  co_return co_await try_reach(config_.executor, settings, shown, candidate_id, *where, expected);
}

/// Open to everybody: it says nothing but that this node holds the cluster's root key.
awaitable<msg::cluster_answer> admission::prove(msg::prove_cluster call) {
  const auto& nonce = call.nonce;
  if (nonce.size() < 16 || nonce.size() > 128)
    co_return refused(outcome::malformed, "Nonce must have 16 to 128 characters");
  if (!known_.state->consensus_enabled || known_.state->roots.empty())
    co_return refused(outcome::conflict, "This node is not in a cluster");
  const auto& roots = known_.state->roots;
  const auto asked = std::ranges::find_if(roots, [&call](const msg::trust_root& one) {
    return net::to_certificate(one).info().fingerprint == call.root;
  });
  const auto& signer = asked == roots.end() ? roots.front() : *asked;
  const auto root = net::to_credential(signer);
  const auto fingerprint =
      nonce.starts_with(own_certificate_nonce) ? config_.own_fingerprint() : config_.api_fingerprint();
  const auto signature = net::sign(root.key, proof_text(nonce, fingerprint));
  co_return msg::cluster_answer::of(
      msg::cluster_proof{net::to_base64({reinterpret_cast<const char*>(signature.data()), signature.size()}),
                         signer.data.front(), std::move(call.padding)});
}

/// One candidate at a time (ENR-16): from its check until it was added, gave up, or took too long.
awaitable<msg::cluster_answer> admission::admit(msg::admit_node call) {
  const auto now = co_await runner_.read();
  const auto& token = now.records.token;
  const bool known = (!token.current.empty() && net::same_secret(call.token, token.current)) ||
                     (!token.previous.empty() && now.now_ms < token.previous_until_ms &&
                      net::same_secret(call.token, token.previous));
  if (!known)
    co_return refused(outcome::unauthenticated,
                      "The cluster token is not valid: get a new introduction from the cluster");
  if (!call.record)
    co_return refused(outcome::malformed, "The candidate's record cannot be read");
  auto who = candidate_of(call);
  if (!now.is_active()) { // ENR-13
    const auto* active = now.store ? now.records.by_raft_id(now.status.active_id) : nullptr;
    co_return refused(active != nullptr ? outcome::conflict : outcome::unavailable,
                      active != nullptr ? "This node is not the active node, which is " +
                                              member_label(active->consensus_id, *active) + " at " +
                                              active->api_url + ": enroll there"
                                        : "The cluster has no active node now: try again in a moment");
  }
  if (call.phase == msg::admission_phase::renew) // it is a member, and stays the same one
    co_return co_await records_.renew_key(std::move(who.record));
  reservation own{nullptr, who.record.consensus_id, who.record.api_url};
  if (reserved_ && reserved_->consensus_id == own.consensus_id) {
    own = std::move(*reserved_);
    reserved_.reset();
  } else if (reserved_ && reserved_->api_url == own.api_url && call.phase == msg::admission_phase::check) {
    reserved_.reset(); // the candidate has been replaced by a node with a new ID
  }
  if (call.phase == msg::admission_phase::cancel)
    co_return msg::cluster_answer{};
  if (call.phase == msg::admission_phase::add && own.turn)
    co_return co_await add(who, own);
  if (call.phase != msg::admission_phase::check)
    co_return refused(outcome::conflict, "No admission is in progress for this node: start again");
  if (!own.turn) {
    const auto activity = "enrolling " + who.record.name + " (" + own.consensus_id + ")";
    own.turn = co_await known_.commands.wait_for_turn(command_kind::admission, activity, candidate_wait);
  }
  if (!own.turn)
    co_return refused(outcome::conflict, known_.commands.describe_busy("The cluster"));
  auto out = co_await check(who, own);
  own.checked = runtime::clock::now();
  assert(!reserved_);
  if (out.ok() && who.replaces.empty())
    reserved_ = std::move(own);
  co_return out;
}

void admission::expire() {
  const auto limit = known_.commands.contains(command_kind::removal) ? 5s : admission_limit;
  if (reserved_ &&
      (known_.role.role != raft::role::leader || runtime::clock::now() - reserved_->checked >= limit))
    reserved_.reset();
}

awaitable<msg::cluster_answer> admission::check(const candidate& who, reservation& own) {
  const std::function<bool()> steady = [this] { return known_.has_members() && !known_.members().joint; };
  co_await runtime::wait_until(steady, 1s);
  const auto now = co_await runner_.read(msg::consistency::linear);
  if (!now.is_active())
    co_return refused(outcome::unavailable, "The cluster cannot be read now: try again in a moment");
  if (now.members.members.empty() || now.members.joint)
    co_return refused(outcome::conflict, "The membership is changing right now: try again in a moment");
  const auto members = without_abandoned(now.members, who.record, known_);
  auto cluster = members_only(now.records, members);
  cluster.members.erase(who.replaces);
  const auto reasons =
      refuse_candidate(who, cluster, record_of(*known_.state, known_, config_), config_.limits.max_members,
                       [this](const std::string& raft_id) { return known_.is_linked(raft_id); });
  if (!reasons.empty())
    co_return refused(outcome::invalid, reasons);
  auto allowed = co_await entitlement_.allowed(known_.state->ha_id, who.record); // ENR-06
  if (!allowed.ok())
    co_return allowed;
  const auto& address = who.record.consensus_addr;
  if (const auto error = co_await reach(who.record.consensus_id, address); !error.empty()) // ENR-14
    co_return refused(outcome::invalid, "Member " + known_.state->consensus_addr +
                                            " cannot reach the node at " + address + ": " + error);
  const auto api_error = co_await try_api(config_.executor, who.record.api_url);
  if (!api_error.empty())
    co_return refused(outcome::invalid, api_error);
  std::vector<join_member> list;
  std::vector<std::string> down;
  for (const auto& member : members.members) {
    const auto id = to_string(member.id);
    if (known_.to_consensus_id(id) == who.replaces)
      continue;
    const auto* record = cluster.by_raft_id(id);
    list.push_back({id, member.address, record != nullptr ? record->api_url : "", 0,
                    known_.to_consensus_id(id), record != nullptr ? record->public_key : ""});
    if (id != known_.own_raft_id() && !known_.is_linked(id))
      down.push_back(id);
    if (record == nullptr || !known_.is_linked(id))
      continue; // a member that is down may be enrolled around
    const auto where = *record;
    const msg::member_request request =
        msg::check_reach{who.record.consensus_id, address, who.record.api_url};
    const auto seen = co_await others_.ask(where, request, 5s);
    if (seen.status == outcome::invalid)
      co_return refused(outcome::invalid, "Member " + where.consensus_addr + " cannot reach the node at " +
                                              address + ": " +
                                              (seen.messages.empty() ? "" : seen.messages.front()));
  }
  const bool keeps_log = co_await has_beginning(who.log);
  const auto incarnation = next_incarnation(now.members);
  own.raft_id = raft_id_of(who.record.consensus_id, incarnation);
  const auto needed = config_.tracker ? config_.tracker->own().needed : space::capacity{};
  co_return msg::cluster_answer::of(msg::admission_offer{to_string(members.cluster), own.raft_id, incarnation,
                                                         keeps_log, list, needed.memory, needed.disk,
                                                         config_.tracker ? config_.tracker->inherited() : 0, down});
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
awaitable<msg::cluster_answer> admission::add(const candidate& who, const reservation& own) {
  assert(known_.commands.runs(command_kind::admission));
  adding_ = own.raft_id;
  const std::shared_ptr<void> done(nullptr, [this](void*) { adding_.reset(); });
  if (who.record.format < known_.records().format()) // another leader finished an upgrade since its check
    co_return refused(outcome::conflict, "The cluster moved to a newer format meanwhile: start again");
  // The previous candidate may be getting its vote, and consensus takes one change at a time.
  const std::function<bool()> steady = [this] { return !known_.members().joint; };
  co_await runtime::wait_until(steady, 2s);
  raft::membership_change change;
  change.kind = raft::change_kind::add_learner;
  change.id = raft::parse_node_id(who.record.raft_id).value_or(raft::node_id{});
  change.address = who.record.consensus_addr;
  change.observer = who.record.observer;
  if (who.record.raft_id != own.raft_id ||
      who.record.raft_id != raft_id_of(who.record.consensus_id, who.record.incarnation))
    co_return refused(outcome::malformed,
                      "RaftID is not the one that this admission began with: start again");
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
    co_return refused(outcome::unknown,
                      "It is not yet known whether the node was added: " + added.reason +
                          ": this resolves automatically once the cluster has an active node");
  if (!added.done)
    co_return refused(outcome::conflict, "The node could not be added: " + added.reason);
  // A leader that was elected again meanwhile commits the learner before it becomes active and may write.
  co_await node_.status_for_command();
  msg::transaction tx;
  tx.mutations.push_back(
      {std::string(msg::cluster_prefix), msg::member_key(who.record.consensus_id), to_json(who.record)});
  const auto written = co_await node_.write(std::move(tx));
  const auto after = co_await node_.status();
  const bool still_active = after.holds_activation();
  const bool lost =
      written.status != msg::write_status::applied && written.status != msg::write_status::unknown;
  if (lost && still_active) { // another one's active lets the newcomer write its record by itself
    raft::membership_change undo;
    undo.kind = raft::change_kind::remove;
    undo.id = change.id;
    co_await node_.change_members(undo);
    co_return refused(outcome::unavailable, "The member's record could not be written: " + written.reason);
  }
  msg::log_line("member_added")
      .with("member", who.record.consensus_id)
      .with("address", who.record.consensus_addr)
      .with("warning", msg::size_warning(known_.members().members.size()))
      .info();
  co_return msg::cluster_answer{};
}

} // namespace holdfast::cluster
