#include "actors/cluster/setup/join_tokens.hpp"

#include "actors/cluster/commands/removal_plan.hpp"
#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/cluster/setup/preflight.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "nodefiles/join_token.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t max_join_token_seconds = 30ULL * 24 * 3600;
/// Every look of every member scans them.
constexpr std::size_t max_join_tokens = 256;

std::optional<msg::ticket_record> unexpired_join_token(const msg::object_ref& object) {
  msg::ticket_record record;
  const bool good = object && msg::parse_record(object->json, record) && !record.secret_hash.empty() &&
                    std::cmp_greater(record.expires_ms, msg::wall_ms());
  return good ? std::optional(record) : std::nullopt;
}

msg::transaction join_token_change(const std::string& id, std::optional<std::string> record,
                                   std::string principal) {
  msg::transaction tx;
  tx.principal = std::move(principal);
  tx.mutations.push_back({std::string(msg::cluster_prefix), msg::ticket_key(id), std::move(record)});
  return tx;
}

msg::cluster_answer tokens_unavailable() {
  return refused(outcome::unavailable,
                 "The cluster has no quorum or is rotating its trust: try again in a moment");
}

} // namespace

std::optional<msg::ticket_record> find_join_token(const msg::object_view& view, const std::string& id,
                                                  const std::string& secret) {
  const auto record = unexpired_join_token(view.get(msg::cluster_prefix, msg::ticket_key(id)));
  return record && net::same_secret(record->secret_hash, net::sha256_hex(secret)) ? record : std::nullopt;
}

/// A removal revokes all tokens, because the removed member may have kept one. The token that caused it stays.
bool join_tokens::is_trusted(const msg::ticket_record& record) const {
  return record.trust == tickets_.mark_of_trust() ||
         (!record.removing.empty() && known_.records().trust.why == removal_mark(record.removing));
}

awaitable<msg::cluster_answer> join_tokens::manage(msg::manage_join_tokens call) {
  const auto plan = [&call](const cluster_view& now) -> command_step {
    if (auto why = needs_setup_format(*now.state, now.records, "join tokens"); !why.empty())
      return refused(outcome::conflict, std::move(why));
    if (call.seconds && (*call.seconds < 1 || *call.seconds > max_join_token_seconds))
      return refused(outcome::invalid, "The lifetime of a join token must be from 1 second to 30 days");
    return plan_on_active(now);
  };
  const command what{call, plan, "", command_kind::settings, msg::consistency::linear};
  const auto begun = co_await runner_.run(what);
  if (!begun.proceeds)
    co_return begun.answer;
  const auto& view = begun.view.store;
  msg::join_token_list out;
  const auto first = msg::ticket_key("");
  view->scan(msg::cluster_prefix, first, [&](std::string_view key, const msg::object_ref& object) {
    if (!key.starts_with(first))
      return false;
    const std::string id(key.substr(first.size()));
    if (const auto record = unexpired_join_token(object);
        record && (call.revoke.empty() ? is_trusted(*record) : id == call.revoke))
      out.tokens.push_back({id, record->expires_ms, record->created_by});
    return true;
  });
  if (call.seconds && out.tokens.size() >= max_join_tokens)
    co_return refused(outcome::conflict, "The cluster has " + std::to_string(max_join_tokens) +
                                             " join tokens: reuse or revoke one");
  if (call.seconds)
    co_return co_await create(*call.seconds, call.principal);
  if (!call.revoke.empty()) {
    if (out.tokens.empty())
      co_return refused(outcome::not_found,
                        "No valid join token has that id: see holdfast ha join-token --list");
    auto tx = join_token_change(call.revoke, std::nullopt, call.principal);
    const auto written = co_await node_.write(std::move(tx));
    if (written.status != msg::write_status::applied)
      co_return not_written(written);
    msg::log_line("join_token_revoked")
        .with("id", call.revoke)
        .journal(call.principal + " revoked the join token " + call.revoke + ".")
        .info();
  }
  co_return msg::cluster_answer::of(out);
}

awaitable<msg::cluster_answer> join_tokens::create(std::uint64_t seconds, std::string principal) {
  const bool settled = co_await tickets_.trust_is_settled(true);
  if (!settled || !known_.has_members())
    co_return tokens_unavailable();
  const auto state = known_.state;
  join_token token{net::random_hex(6),
                   net::random_hex(16),
                   to_string(known_.members().cluster),
                   net::to_certificate(state->roots.front()).info().fingerprint,
                   {state->api_url}};
  for (const auto& [id, member] : known_.records().members) {
    if (id != state->consensus_id)
      token.urls.push_back(member.api_url);
  }
  token.urls.push_back(state->active_uri); // it outlives the members
  const msg::ticket_record record{{},
                                  static_cast<std::uint64_t>(msg::wall_ms()) + seconds * 1000,
                                  principal,
                                  tickets_.mark_of_trust(),
                                  net::sha256_hex(token.secret)};
  auto tx = join_token_change(token.id, to_json(record), principal);
  const auto written = co_await node_.write(std::move(tx));
  if (written.status != msg::write_status::applied)
    co_return not_written(written);
  msg::log_line("join_token_created")
      .with("id", token.id)
      .journal(principal + " created the join token " + token.id + ".")
      .info();
  msg::join_token_list out;
  out.tokens.push_back({token.id, record.expires_ms, principal, encode_join_token(token)});
  co_return msg::cluster_answer::of(out);
}

awaitable<msg::cluster_answer> join_tokens::update(std::string id, const msg::ticket_record& record) {
  auto tx = join_token_change(id, to_json(record), "system");
  tx.preconditions.push_back(
      {std::string(msg::cluster_prefix), msg::ticket_key(id), msg::expectation::exists, {}});
  const auto written = co_await node_.write(std::move(tx));
  co_return written.status == msg::write_status::applied ? msg::cluster_answer() : not_written(written);
}

awaitable<msg::cluster_answer> join_tokens::redeem(msg::redeem_join_token call) {
  const auto invalid =
      refused(outcome::forbidden, "The join token has expired or was revoked, as all are when a member is "
                                  "removed: run holdfast ha join-token on a member");
  const auto view = co_await node_.view(msg::consistency::linear);
  if (!view)
    co_return tokens_unavailable();
  auto record = find_join_token(*view, call.id, call.secret);
  if (!record)
    co_return invalid;
  const command what{call, plan_on_active};
  const auto begun = co_await runner_.run(what);
  if (!begun.proceeds)
    co_return begun.answer;
  if (!is_trusted(*record))
    co_return invalid;
  msg::cluster_answer replaced;
  if (!call.replace.empty())
    replaced = co_await replace(call, *record);
  if (!replaced.ok())
    co_return replaced;
  const bool settled = co_await tickets_.trust_is_settled(true);
  if (!settled)
    co_return tokens_unavailable();
  if (!is_trusted(*record)) // a member was removed meanwhile
    co_return invalid;
  if (record->trust != tickets_.mark_of_trust()) {
    record->trust = tickets_.mark_of_trust();
    record->removing.clear();
    auto updated = co_await update(call.id, *record);
    if (!updated.ok())
      co_return updated;
  }
  const auto* pending = replaced.get<msg::consensus_id>();
  const auto id = pending != nullptr ? *pending : std::string();
  // A join that enlarges the majority while a member is down has more likely forgotten --replace.
  const auto voters = std::ranges::count(known_.members().members, true, &msg::member_info::votes);
  const bool around_down =
      !call.replace.empty() || record->created_by == shared_secret_principal || voters % 2 == 0;
  co_return co_await grant(id, around_down);
}

awaitable<bool> join_tokens::is_dead(std::string raft_id) {
  const auto silence = 2 * config_.limits.election_timeout_max;
  for (const auto deadline = runtime::clock::now() + silence + 1s; runtime::clock::now() < deadline;) {
    const auto status = co_await node_.status();
    const auto row = std::ranges::find(status.progress, raft_id, &msg::member_progress::id);
    if (row != status.progress.end() && std::chrono::milliseconds(row->silent_ms) >= silence)
      co_return true;
    co_await runtime::sleep_for(100ms);
  }
  co_return false;
}

/// The body of the answer is the member's ConsensusID if it has yet to be removed.
awaitable<msg::cluster_answer> join_tokens::replace(const msg::redeem_join_token& call,
                                                    msg::ticket_record& record) {
  const auto member = find_named_member(known_.records(), call.replace);
  if (!member) // an interrupted attempt may have removed it
    co_return record.replaced == call.replace ? msg::cluster_answer()
                                              : refused(outcome::not_found, member.error());
  const bool dead = co_await is_dead(member->raft_id);
  if (!dead)
    co_return refused(outcome::invalid,
                      "Member " + call.replace +
                          " is running, and only a dead member can be replaced: stop it, or omit --replace");
  if (!call.remove)
    co_return msg::cluster_answer::of(member->consensus_id);
  record.replaced = call.replace;
  record.removing = member->consensus_id;
  auto updated = co_await update(call.id, record);
  if (!updated.ok())
    co_return updated;
  const msg::remove_member order{member->consensus_id, false, "join token " + call.id};
  co_return co_await removes_.remove(order);
}

awaitable<msg::cluster_answer> join_tokens::grant(std::string replaces, bool around_down) {
  auto introduced = co_await tickets_.introduction();
  if (!introduced.ok())
    co_return introduced;
  msg::join_grant out{*introduced.get<msg::introduction>(), {}, replaces, config_.name};
  for (const auto& member : known_members(known_, config_)) {
    if (const auto* record = known_.records().by_raft_id(member.raft_id);
        record != nullptr && member.votes && member.consensus_id != replaces &&
        (!around_down || member.raft_id == known_.own_raft_id() || known_.is_linked(member.raft_id)))
      out.members.push_back({member.raft_id, record->consensus_addr, member.api_url});
  }
  out.log_bytes = co_await directory_bytes(files_, config_.wal);
  const auto files = co_await config_.ask->ask(config_.files, 2s, msg::status_atom::value);
  if (!files || !*files.value || out.members.empty())
    co_return refused(outcome::unavailable,
                      config_.name + " cannot measure the cluster's files now: try again in a moment");
  out.file_bytes = (*files.value)->own.bytes;
  out.time_ms = static_cast<std::uint64_t>(msg::wall_ms());
  co_return msg::cluster_answer::of(out);
}

} // namespace holdfast::cluster
