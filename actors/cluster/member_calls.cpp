// What fellow members ask of this one.
#include "actors/cluster/cluster.hpp"

#include "actors/cluster/enrolment/reach_trial.hpp"
#include "util/json_text.hpp"

#include <algorithm>
#include <cstdlib>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

template <class... Calls>
bool is_one_of(const msg::member_request& request) {
  return (std::holds_alternative<Calls>(request) || ...);
}

} // namespace

/// The caller is the member that its certificate names.
awaitable<msg::cluster_answer> cluster::from_member(msg::member_call call) {
  // A pair has no members. Whoever was in it, also one that was removed, has the key of a root, and could sign a certificate
  // in this node's own name.
  const auto place = config_.place ? config_.place->get() : nullptr;
  const bool pair = place && place->paired && !known_.state->consensus_enabled;
  if (call.raft_id.empty() || pair)
    co_return refused(outcome::unauthenticated, "Only members of the cluster may make this request");
  if (!call.request)
    co_return refused(outcome::malformed, "The request cannot be read");
  const bool needs_active = !is_one_of<msg::get_membership, msg::get_state_digest, msg::get_copy_state,
                                       msg::check_reach, msg::check_address>(*call.request);
  const auto* question = std::get_if<msg::get_membership>(&*call.request);
  const bool was_adding = question != nullptr && admission_.is_adding(question->raft_id);
  auto status = needs_active ? node_.status_for_command() : node_.status();
  const auto raw = co_await std::move(status);
  const bool active = raw.holds_activation();
  const auto is_member = [&raw](const std::string& id) { return std::ranges::count(raw.members, id) > 0; };
  if (question != nullptr) {
    const auto& id = question->raft_id;
    if (!is_member(id) && (was_adding || admission_.is_adding(id))) // a denial would make it undo its join
      co_return refused(outcome::unavailable, "That node is being added: try again in a moment");
    const auto row = std::ranges::find(raw.progress, id, &msg::member_progress::id);
    co_return msg::cluster_answer::of(msg::membership_reply{active, is_member(id), known_.starts_of(id),
                                                            row != raw.progress.end() ? row->match : 0});
  }
  if (!is_member(call.raft_id))
    co_return refused(outcome::forbidden, "You are not a member of this cluster");
  if (needs_active && !active)
    co_return refused(outcome::unavailable, "This node is not the active node");
  co_return co_await serve_member(*call.request, call.raft_id, raw);
}

awaitable<msg::cluster_answer> cluster::serve_member(const msg::member_request& request,
                                                     const std::string& caller,
                                                     const msg::consensus_status& raw) {
  if (const auto* call = std::get_if<msg::get_state_digest>(&request))
    co_return repair_.own_verdict(call->index, call->doubt);
  if (is_one_of<msg::get_copy_state>(request))
    co_return co_await copies_.own_copy(raw);
  if (const auto* call = std::get_if<msg::check_reach>(&request)) {
    auto error = co_await admission_.reach(call->node, call->address);
    if (error.empty() && call->api_url)
      error = co_await try_api(config_.executor, *call->api_url);
    co_return error.empty() ? msg::cluster_answer{} : refused(outcome::invalid, error);
  }
  if (const auto* call = std::get_if<msg::put_member_record>(&request)) {
    if (!call->record)
      co_return refused(outcome::malformed, "The record cannot be read");
    co_return co_await records_.take(*call->record, caller);
  }
  if (const auto* call = std::get_if<msg::report_trust_event>(&request))
    co_return trust_watch_.take(*call, caller);
  if (const auto* call = std::get_if<msg::check_address>(&request))
    co_return co_await address_.judge(call->address, call->extra.value_or(false));
  if (const auto* call = std::get_if<msg::request_restart>(&request))
    co_return co_await restarts_.allow(caller, call->starts);
  if (const auto* call = std::get_if<msg::take_backup_turn>(&request))
    co_return co_await commands_.assign_backups(*call, known_.to_consensus_id(caller));
  // The rest are commands that another member has relayed.
  const auto relayed = [this]<class Call>(const Call& call) -> std::optional<answer_t> {
    if constexpr (std::is_constructible_v<msg::cluster_call, Call>)
      return hand_on(call);
    else
      return std::nullopt;
  };
  auto work = std::visit(relayed, request);
  if (!work)
    co_return refused(outcome::not_found, "no such call");
  co_return co_await std::move(*work);
}

} // namespace holdfast::cluster
