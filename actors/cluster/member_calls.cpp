// What fellow members ask of this one. The JSON of these calls is that of release 0.1.0 and later: members of
// two releases run side by side.
#include "actors/cluster/cluster.hpp"

#include "util/json_text.hpp"

#include <algorithm>
#include <cstdlib>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

std::chrono::milliseconds milliseconds_in(const std::string& text) {
  std::int64_t out = 0;
  for (const char c : text)
    out = c >= '0' && c <= '9' && out < 100'000 ? out * 10 + (c - '0') : out;
  return std::chrono::milliseconds(out);
}

} // namespace

std::string cluster::joined_json(const std::string& raft_id, const msg::consensus_status& raw) const {
  const bool active = !raw.active_id.empty() && raw.active_id == raw.node_id;
  const bool member = std::find(raw.members.begin(), raw.members.end(), raft_id) != raw.members.end();
  const auto row = std::find_if(raw.progress.begin(), raw.progress.end(),
                                [&](const msg::member_progress& one) { return one.id == raft_id; });
  return msg::json_object()
      .flag("Active", active)
      .flag("Member", member)
      .number("Starts", known_.starts_of(raft_id))
      .number("Acknowledged", row != raw.progress.end() ? row->match : 0)
      .take();
}

/// The caller is the member that its certificate names.
awaitable<msg::cluster_answer> cluster::from_member(msg::member_call call) {
  rapidjson::Document doc;
  // A pair has no members. Whoever was in it, also one that was removed, has the key of a root, and could sign a certificate
  // in this node's own name.
  const auto place = config_.place ? config_.place->get() : nullptr;
  const bool pair = place && place->paired && !known_.state->consensus_enabled;
  if (call.raft_id.empty() || pair)
    co_return refused(401, "Only members of the cluster may make this request");
  if (!msg::parse_object(call.body, doc))
    co_return refused(400, "The request cannot be read");
  const auto verb = msg::text_at(doc, "Verb");
  const auto raw = co_await node_.status();
  const bool active = !raw.active_id.empty() && raw.active_id == raw.node_id;
  msg::cluster_answer out;
  out.json = "{}";
  if (verb == "joined") {
    out.json = joined_json(msg::text_at(doc, "RaftID"), raw);
    co_return out;
  }
  if (std::find(raw.members.begin(), raw.members.end(), call.raft_id) == raw.members.end())
    co_return refused(403, "You are not a member of this cluster");
  if (verb == "verdict")
    co_return repair_.own_verdict(msg::number_at(doc, "Index"), msg::flag_at(doc, "Doubt"));
  if (verb == "copy")
    co_return co_await copies_.own_copy(raw);
  if (verb == "reach") {
    const auto error = co_await admission_.reach(msg::text_at(doc, "Node"), msg::text_at(doc, "Address"));
    co_return error.empty() ? out : refused(422, error);
  }
  if (verb == "carry")
    co_return co_await address_.judge(msg::text_at(doc, "Argument"));
  if (!active)
    co_return refused(503, "This node is not the active node");
  if (verb == "record") {
    msg::member_record record;
    const auto at = doc.FindMember("Record");
    if (at == doc.MemberEnd() || !msg::parse_record(msg::json_of(at->value), record))
      co_return refused(400, "The record cannot be read");
    co_return co_await records_.take(std::move(record), call.raft_id);
  }
  if (verb == "event")
    co_return trust_watch_.take(doc, call.raft_id);
  auto argument = msg::text_at(doc, "Argument");
  co_return co_await relayed(verb, std::move(argument), call.raft_id);
}

/// What member_client::relay_to_active() brings to the active member; `caller` is a raft id.
awaitable<msg::cluster_answer> cluster::relayed(std::string verb, std::string argument, std::string caller) {
  if (verb == "restart")
    co_return co_await restarts_.allow(caller, std::strtoull(argument.c_str(), nullptr, 10));
  if (verb == "address")
    co_return co_await address_.take(argument);
  if (verb == "backup")
    co_return co_await backup_turn_.decide(known_.to_consensus_id(caller), argument == "made");
  if (verb == "remove") {
    auto removal = from_argument(argument);
    co_return co_await removal_.remove(std::move(removal));
  }
  if (verb == "finish") {
    msg::finish_upgrade upgrade{argument};
    co_return co_await gate_.finish(std::move(upgrade));
  }
  if (verb == "transfer")
    co_return co_await hand_over_.transfer(argument);
  if (verb == "safe")
    co_return co_await hand_over_.fail_over_safe(milliseconds_in(argument));
  if (verb == "ticket") {
    msg::make_ticket wish{argument, "system"};
    co_return co_await tickets_.make(std::move(wish));
  }
  co_return refused(404, "no such call");
}

} // namespace holdfast::cluster
