#include "actors/cluster/enrolment/join.hpp"

#include "actors/cluster/enrolment/admission.hpp"
#include "actors/cluster/enrolment/cluster_proof.hpp"
#include "actors/cluster/enrolment/reach_trial.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/cluster/trust_view.hpp"
#include "actors/protocol/member_protocol.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "net/tls/signature.hpp"
#include "store/enrolment_state.hpp"
#include "util/base64.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <cassert>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto call_limit = 15s;
constexpr std::size_t answer_limit = std::size_t{1} << 20;

struct listed_peer {
  std::string consensus_id;
  static void fields(auto& self, auto&& map) { map("ConsensusID", self.consensus_id); }
};

} // namespace

awaitable<bool> join::cluster_has_id(net::http_client& client, const join_intent& intent) {
  std::string why;
  auto url = net::parse_url(intent.join_url, 8092, why).value();
  url.own_certificate = true;
  net::client_request request;
  request.target = "/api/v3/system/consensus/peers";
  request.headers.emplace_back("Authorization", "Bearer " + intent.state.token);
  const auto response = co_await client.send(url, request, call_limit, answer_limit);
  const auto peers = json::decode<std::vector<listed_peer>>(response.body);
  co_return peers&& std::ranges::count(*peers, intent.state.consensus_id, &listed_peer::consensus_id) > 0;
}

/// Pins `client` to the node at intent.join_url, if that holds a root's key. Empty, or why not.
awaitable<std::string> join::prove(net::http_client& client, join_intent& intent) {
  std::vector<std::string> roots;
  for (const auto& root : roots_that_prove(intent.state.roots))
    roots.push_back(root.info().fingerprint);
  const auto proven = co_await verify_cluster(client, intent.join_url, roots, call_limit);
  if (!proven)
    co_return "The node at " + intent.join_url + " was not accepted as the cluster: " + proven.error();
  intent.fingerprint = *proven;
  co_return std::string{};
}

awaitable<msg::cluster_answer> join::tell_active(net::http_client& client, const join_intent& intent,
                                                 msg::admission_phase phase, log_end own_log) {
  auto record = record_of(intent.state, known_, config_);
  record.raft_id = intent.raft_id.empty() ? intent.state.consensus_id : intent.raft_id;
  record.incarnation = intent.incarnation;
  record.joined_ms = static_cast<std::uint64_t>(msg::wall_ms());
  std::string why;
  auto url = net::parse_url(intent.join_url, 8092, why);
  if (!url)
    co_return refused(outcome::invalid, "ConsensusJoin " + intent.join_url + ": " + why);
  url->own_certificate = true;
  net::client_request request;
  request.method = "POST";
  request.target = "/api/v3/system/consensus/members";
  request.headers.emplace_back("Content-Type", "application/json");
  request.headers.emplace_back("Authorization", "Bearer " + intent.state.token);
  request.body =
      protocol::encode_admission({phase,
                                  {},
                                  record,
                                  intent.state.ha_id,
                                  intent.state.load_balanced,
                                  intent.state.virt_addr,
                                  net::oldest_protocol,
                                  net::newest_protocol,
                                  own_log.index,
                                  own_log.chain,
                                  phase == msg::admission_phase::check ? replaces_ : std::nullopt});
  const auto response = co_await client.send(*url, request, call_limit, answer_limit);
  if (response.failure)
    co_return refused(response.failure.sent ? outcome::unknown : outcome::unavailable,
                      "The active node at " + intent.join_url +
                          " does not respond: " + response.failure.message);
  const auto offer =
      response.status == 200 ? json::decode<msg::admission_offer>(response.body) : std::nullopt;
  co_return offer ? msg::cluster_answer::of(*offer) : protocol::decode_error(response.status, response.body);
}

/// Only the log of a standby can be a beginning of the cluster's.
awaitable<log_end> join::find_log_end() {
  const auto place = config_.place ? config_.place->get() : nullptr;
  if (!place || !place->paired || !place->passive)
    co_return log_end{};
  const auto own =
      co_await config_.ask->ask(config_.log_writer, 5s, msg::digests_atom::value, std::uint64_t{0});
  if (!own || !own.value->error.empty())
    co_return log_end{};
  co_return log_end{own.value->asked_index, own.value->chain};
}

net::peer_settings join::trial_settings(const msg::ha_state& posted) const {
  std::string why;
  net::peer_settings out;
  out.cluster_id = trial_cluster;
  out.node_id = known_.state->consensus_id;
  if (const auto own = net::parse_address(posted.local_addr(), why))
    out.own = *own;
  return out;
}

/// What the operator's settings make of this node's own state.
msg::ha_state join::joined_state(const msg::ha_state& posted) const {
  auto next = enrolled_state(state_to_enrol(*known_.state, posted, config_), posted, config_.api_port);
  next.consensus_join = posted.consensus_join;
  next.active_uri = posted.active_uri;
  next.roots = posted.roots;
  next.token = posted.token;
  next.passive = true;
  return next;
}

std::string join::check_capacity(const msg::admission_offer& offer, const std::vector<std::string>& skipped) const {
  const space::capacity needed{std::ranges::count(skipped, "memory") == 0 ? offer.needed_memory : 0,
                               std::ranges::count(skipped, "disk") == 0 ? offer.needed_disk : 0};
  const auto has = config_.tracker ? config_.tracker->capacity_with(offer.inherited) : needed;
  if (space::holds(has, needed))
    return {};
  return config_.name + " cannot hold the cluster's data: it " + space::describe_shortage(has, needed) +
         ". Delete data on the cluster, or " + space::shortage_remedy(has, needed) + ", then repeat the command";
}

awaitable<msg::cluster_answer> join::enter_cluster(msg::ha_state posted, const msg::token_join& by_token) {
  join_intent intent;
  intent.token_hash = by_token.secret_hash;
  replaces_ = by_token.replaces.empty() ? std::nullopt : std::optional(by_token.replaces);
  intent.before = *known_.state;
  intent.old_raft_id = known_.own_raft_id();
  intent.join_url = posted.consensus_join;
  intent.state = joined_state(posted);
  std::string why;
  auto url = net::parse_url(intent.join_url, 8092, why);
  if (!url)
    co_return refused(outcome::invalid, "ConsensusJoin " + intent.join_url + ": " + why);
  std::string unfit;
  try {
    (void)credentials_for(posted, known_.state->consensus_id, config_);
  } catch (const std::exception& error) {
    unfit = error.what();
  }
  if (!unfit.empty())
    co_return refused(outcome::invalid, "Roots cannot be used: " + unfit +
                                            ": get a new introduction from the cluster as a superuser");
  net::http_client client(config_.executor, {});
  if (const auto error = co_await prove(client, intent); !error.empty())
    co_return refused(outcome::bad_peer, error);

  auto agreed = co_await agree(client, intent, posted);
  // A node that was never enrolled can share a member's id only by being its clone.
  bool is_clone = false;
  if (agreed.status == outcome::invalid && intent.before.roots.empty())
    is_clone = co_await cluster_has_id(client, intent);
  if (is_clone) {
    intent.state.consensus_id = net::random_uuid();
    msg::log_line("clone_joins")
        .with("old_id", intent.before.consensus_id)
        .with("new_id", intent.state.consensus_id)
        .warn();
    agreed = co_await agree(client, intent, posted);
  }
  const auto* offer = agreed.get<msg::admission_offer>();
  if (const auto shortage = offer != nullptr ? check_capacity(*offer, by_token.skipped_checks) : ""; !shortage.empty()) {
    co_await tell_active(client, intent, msg::admission_phase::cancel);
    co_return refused(outcome::invalid, shortage);
  }
  if (!agreed.ok() || replaces_)
    co_return agreed;
  if (config_.tracker && offer != nullptr)
    config_.tracker->inherit(offer->inherited);
  intent.backup_dir = new_backup_dir(config_.base_root, config_.wal, std::time(nullptr));
  if (const auto error = co_await enter(intent); !error.empty()) {
    co_await tell_active(client, intent, msg::admission_phase::cancel);
    co_return refused(outcome::unknown, error + ": check ha state, then repeat the command");
  }
  const auto added = co_await tell_active(client, intent, msg::admission_phase::add);
  if (!added.ok() && added.status != outcome::unknown) {
    const auto back = co_await go_back(intent);
    co_return back.empty() ? added : refused(outcome::unknown, back + ": check ha state, then repeat the command");
  }
  msg::log_line("join_catching_up").with("raft_id", intent.raft_id).info();
  co_return msg::cluster_answer{outcome::pending};
}

/// Nothing is touched yet: the active judges this node, and every pair of addresses is tried both ways
/// (ENR-14).
awaitable<msg::cluster_answer> join::agree(net::http_client& client, join_intent& intent,
                                           const msg::ha_state& posted) {
  auto settings = trial_settings(posted);
  settings.node_id = intent.state.consensus_id;
  std::optional<net::peer_credentials> shown;
  std::optional<reach_door> door;
  std::string unfit;
  try {
    shown = credentials_for(posted, settings.node_id, config_);
    door.emplace(config_.executor, settings, *shown);
  } catch (const std::exception& error) {
    unfit = error.what();
  }
  if (!unfit.empty())
    co_return refused(outcome::invalid, "This node cannot accept peer connections on " +
                                            posted.consensus_addr +
                                            " with the roots of the introduction: " + unfit);
  const auto own_log = co_await find_log_end();
  auto checked = co_await tell_active(client, intent, msg::admission_phase::check, own_log);
  const auto* offer = checked.get<msg::admission_offer>();
  if (!offer)
    co_return checked;
  intent.cluster_id = offer->cluster_id;
  intent.raft_id = offer->raft_id;
  intent.incarnation = offer->incarnation;
  intent.keeps_log = own_log.index != 0 && offer->keeps_log;
  intent.members = offer->members;
  door.reset();
  settings.cluster_id = intent.cluster_id;
  std::string why;
  for (const auto& member : intent.members) {
    // The grant of a join token has named the members that this node must reach, and the preflight has checked them.
    if (!intent.token_hash.empty() && std::ranges::count(offer->down, member.raft_id) > 0)
      continue;
    const auto where = net::parse_target_address(member.consensus_addr, why);
    auto error = why;
    if (where)
      error = co_await try_reach(config_.executor, settings, *shown, member.raft_id, *where);
    if (error.empty())
      continue;
    co_await tell_active(client, intent, msg::admission_phase::cancel);
    co_return refused(outcome::invalid, "This node (" + posted.consensus_addr + ") cannot reach member " +
                                            member.consensus_addr + ": " + error +
                                            ". If that member is permanently lost, remove it first");
  }
  co_return checked;
}

/// From here on the old data stand in the backup; the intent on disk says how to go on or back.
awaitable<std::string> join::enter(join_intent intent) {
  assert(known_.commands.runs(command_kind::enrolment) && !known_.join);
  const auto guard = known_.changing_identity;
  const auto root = config_.base_root;
  auto save = [root, intent] {
    auto next = intent;
    next.phase = join_phase::prepared;
    return save_join_intent(real_files(), root, next);
  };
  if (const auto error = co_await files_.run(std::move(save)); !error.empty())
    co_return "The intent to join could not be saved: " + error;
  group_plan plan;
  plan.self = raft::parse_node_id(intent.raft_id).value_or(raft::node_id{});
  plan.cluster = raft::parse_cluster_id(intent.cluster_id).value_or(raft::cluster_id{});
  plan.founder = false;
  plan.follows = false;
  plan.move = msg::data_move::join;
  plan.intent = intent;
  known_.incarnation = intent.incarnation;
  intent.phase = join_phase::waiting;
  known_.join = intent;
  known_.links_off = false;
  known_.told_out = false;
  repair_.forget();
  if (const auto error = co_await node_.begin_life(std::move(plan)); !error.empty()) {
    const auto back = co_await go_back(intent);
    co_return error + (back.empty() ? "" : "; " + back);
  }
  if (const auto error = co_await files_.keep_state(intent.state); !error.empty())
    co_return "The new state could not be saved: " + error;
  co_return co_await links_.set_up();
}

awaitable<std::string> join::go_back(join_intent intent) {
  assert(known_.commands.runs(command_kind::enrolment));
  const auto guard = known_.changing_identity;
  group_plan plan;
  plan.self = raft::parse_node_id(intent.old_raft_id).value_or(raft::node_id{});
  plan.founder = !msg::synchronous(intent.before) || !intent.before.passive;
  plan.follows = !plan.founder;
  plan.move = msg::data_move::undo_join;
  plan.intent = intent;
  known_.join.reset();
  known_.incarnation = std::max<std::uint64_t>(1, raft::id_number(plan.self));
  ++undone_;
  backups_.look_again();
  known_.told_out = false;
  if (const auto error = co_await files_.keep_state(intent.before); !error.empty())
    co_return "The old state could not be saved: " + error;
  co_await links_.set_up();
  msg::log_line("join_undone").with("backup", intent.backup_dir).warn();
  co_return co_await node_.begin_life(std::move(plan));
}

/// Nothing here says that the cluster took this node in. A log that was kept names the members of before.
bool join::seems_out() const {
  if (known_.told_out || known_.members().members.empty())
    return known_.has_members();
  return known_.join && known_.join->keeps_log &&
         std::ranges::count(known_.members().members, known_.members().self, &msg::member_info::id) == 0;
}

awaitable<bool> join::settle(const msg::consensus_status& status) {
  if (!known_.join || !known_.has_members())
    co_return false;
  const auto members = known_.members();
  const auto self = std::find_if(members.members.begin(), members.members.end(),
                                 [&](const msg::member_info& member) { return member.id == members.self; });
  const bool inside = self != members.members.end();
  const bool may_be_out = seems_out();
  const bool recorded = known_.records().members.contains(known_.state->consensus_id);
  const bool busy = known_.commands.runs(command_kind::enrolment);
  if (inside && self->votes && recorded &&
      !members.joint) // until then, the former voters still need a majority
    co_return co_await finish();
  if (!busy && (members.removed || known_.was_told_removed()))
    co_await undo(*known_.join); // taken in, and out again before it had its vote
  else if (!busy && may_be_out)
    co_await resume();
  else if (inside && !recorded)
    co_await records_.announce(status); // the active ended between taking this node in and writing its record
  co_return false;
}

/// A voter with a record: the join is over.
awaitable<bool> join::finish() {
  const auto root = config_.base_root;
  const auto raft_id = known_.join->raft_id;
  // Without a saved commit index, a start that finds no leader has an empty store, and nobody can log in.
  const auto saved = co_await config_.ask->ask(config_.consensus, call_limit, msg::save_atom::value);
  if (!saved || !*saved.value || !known_.join)
    co_return false;
  auto error = co_await files_.keep_state(*known_.state); // a start in the middle had it in memory alone
  if (error.empty()) {
    auto drop = [root] { return drop_join_intent(real_files(), root); };
    error = co_await files_.run(std::move(drop));
  }
  if (!error.empty()) {
    msg::log_line("join_file_stays").with("reason", error).error();
    co_return false;
  }
  msg::log_line("joined").with("raft_id", raft_id).info();
  known_.join.reset();
  backups_.look_again();
  co_return true;
}

/// Whether the active member says that it has not added this node. False without a response.
awaitable<bool> join::is_denied(const join_intent& intent) {
  for (const auto& member : intent.members) {
    msg::member_record who;
    who.raft_id = member.raft_id;
    who.api_url = member.api_url;
    const msg::member_request request = msg::get_membership{intent.raft_id};
    const auto answer = co_await others_.ask(who, request, 5s);
    const auto* reply = answer.get<msg::membership_reply>();
    if (reply && reply->active)
      co_return !reply->member;
  }
  co_return false;
}

/// After a crash or a timeout: the active says whether it took this node in (ENR-11).
awaitable<void> join::resume() {
  auto intent = *known_.join;
  bool denied = co_await is_denied(intent);
  if (!denied)
    co_return;
  // The request to add this node may still be on its way. It fails after a cancellation, which makes the second
  // response final.
  net::http_client client(config_.executor, {});
  const auto unproven = co_await prove(client, intent);
  if (unproven.empty())
    co_await tell_active(client, intent, msg::admission_phase::cancel);
  denied = co_await is_denied(intent);
  if (denied && known_.join.has_value() && seems_out())
    co_await undo(intent);
}

/// Its old data are in the backup and come back, while no enrolment begins.
awaitable<void> join::undo(join_intent intent) {
  const auto turn = co_await known_.commands.wait_for_turn(command_kind::enrolment, "undoing a join", 0s);
  if (!turn || !known_.join) // the next look tries again
    co_return;
  const auto error = co_await go_back(std::move(intent));
  msg::log_line("join_not_undone").track(error);
}

} // namespace holdfast::cluster
