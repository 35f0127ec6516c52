#include "actors/cluster/formation/peer_admission.hpp"

#include "actors/cluster/formation/formation_rules.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/digest.hpp"
#include "net/resolver.hpp"
#include "store/system_secrets.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <fmt/ranges.h>

namespace holdfast::cluster {

using boost::asio::awaitable;

namespace {

constexpr std::uint64_t shared_secret_format = 5;
constexpr std::uint64_t peer_token_seconds = 600;
constexpr const char* secret_revoked_text =
    "The shared secret was revoked with all tokens, so no host can join with it: set a new RS_HA_SECRET or "
    "RS_HA_SECRET_FILE on all members";

std::string one_line(const msg::cluster_answer& refusal) {
  return fmt::format("{}", fmt::join(refusal.messages, "; "));
}

void report_header_as_secret(const std::string& file) {
  msg::log_line("shared_secret_was_comment")
      .with("file", file)
      .journal(fmt::format(
          "An earlier release took the comment in line 1 of {} for the shared secret, so any "
          "host could join. Check the members with holdfast ha peers, and check that "
          "all hosts have the same secret below the comment. Removing the comment ends this message.",
          file))
      .warn();
}

} // namespace

bool peer_admission::is_active() const {
  return known_.state->consensus_enabled && !known_.is_enrolling() && known_.role.holds_activation();
}

awaitable<peer_admission::secret_state> peer_admission::read_secret_state(msg::consistency how) {
  const auto view = co_await node_.view(how);
  const auto& global = known_.records().global;
  if (!view || !global || global->format < shared_secret_format)
    co_return secret_state::unknown;
  const auto id = exchange_.secret_id(global->cluster_id);
  const auto grantor = msg::read_system_secrets(*view).system_grantor;
  if (id.empty() || grantor.empty())
    co_return secret_state::unknown;
  const std::string prefix(msg::cluster_prefix);
  const auto key = "secret/" + id;
  const auto record = msg::json_object().text("Tokens", net::sha256_hex("holdfast-form|" + grantor)).take();
  if (const auto header = view->get(prefix, "secret/" + exchange_.header_id(global->cluster_id));
      header && header->json == record && !std::exchange(reported_header_, true))
    report_header_as_secret(config_.formation.secret_file);
  if (const auto stored = view->get(prefix, key))
    co_return stored->json == record ? secret_state::valid : secret_state::revoked;
  if (!is_active())
    co_return secret_state::unknown;
  msg::transaction tx;
  tx.principal = "system";
  tx.preconditions.push_back({prefix, key, msg::expectation::absent, {}});
  tx.mutations.push_back({prefix, key, record});
  const auto written = co_await node_.write(std::move(tx));
  co_return written.status == msg::write_status::applied ? secret_state::valid : secret_state::unknown;
}

awaitable<std::string> peer_admission::check_secret() {
  const auto state = co_await read_secret_state(msg::consistency::local);
  co_return state == secret_state::revoked ? secret_revoked_text : "";
}

awaitable<bool> peer_admission::revoke_earlier_tokens() {
  if (!is_active() || known_.records().format() < shared_secret_format) {
    tokens_secret_.reset();
    co_return false;
  }
  const auto secret = exchange_.secret_id("");
  if (tokens_secret_ == secret)
    co_return true;
  msg::manage_join_tokens call{.principal = shared_secret_principal};
  const auto listed = co_await tokens_.manage(call);
  const auto* valid = listed.get<msg::join_token_list>();
  if (valid == nullptr)
    co_return false;
  for (const auto& token : valid->tokens) {
    if (token.created_by != shared_secret_principal)
      continue;
    call.revoke = token.id;
    const auto revoked = co_await tokens_.manage(call);
    if (!revoked.ok())
      co_return false;
  }
  tokens_secret_ = secret;
  co_return true;
}

awaitable<msg::result<std::string>> peer_admission::admit() {
  // One at a time, or a late removal could hit the successor of a cloned host, which has the same ConsensusID.
  const std::function<bool()> is_free = [this] { return !admitting_; };
  co_await runtime::wait_until(is_free, turn_limit);
  if (admitting_)
    co_return msg::failure("it is admitting another host");
  if (!is_active())
    co_return msg::failure("it is no longer active");
  if (!known_.superseded_by.empty())
    co_return msg::failure("its cluster has been replaced by the one on " + known_.superseded_by);
  admitting_ = true;
  const std::shared_ptr<void> done(nullptr, [this](void*) { admitting_ = false; });
  auto secret = co_await read_secret_state(msg::consistency::linear);
  // A wiped member of an earlier release would keep the upgrade from being finished.
  const bool upgrading = known_.records().global && known_.records().format() < shared_secret_format;
  if (secret == secret_state::valid || upgrading) {
    const auto error = co_await remove_wiped_members();
    if (!error.empty())
      co_return msg::failure(error);
  }
  if (secret == secret_state::valid) {
    auto token = co_await current_token();
    secret = co_await read_secret_state(msg::consistency::linear); // a token must not outlive a revocation
    if (secret == secret_state::valid)
      co_return token;
  }
  if (secret == secret_state::revoked)
    co_return msg::failure(secret_revoked_text);
  co_return msg::failure(upgrading
                             ? "its upgrade is not finished: run holdfast ha upgrade --finish on a member"
                             : "it cannot read the cluster's state now");
}

/// All of them go first, because each removal revokes the join tokens.
awaitable<std::string> peer_admission::remove_wiped_members() {
  const auto members = known_.records().members;
  for (const auto& [id, member] : members) {
    const auto is_voter = [&raft_id = member.raft_id](const msg::member_info& one) {
      return one.votes && to_string(one.id) == raft_id;
    };
    // The admission replaces a learner, whose host may also be about to repeat its join.
    if (id == known_.state->consensus_id || known_.is_linked(member.raft_id) ||
        std::ranges::none_of(known_.members().members, is_voter))
      continue;
    const auto response = co_await exchange_.ask(member.api_url, false);
    const auto successor = response ? net::parse_host_port(response->address) : std::nullopt;
    if (!successor)
      continue;
    const auto ips = co_await net::resolve_host(successor->address, "");
    if (!shows_wiped_member(*response, ips, member) || known_.records().by_raft_id(member.raft_id) == nullptr)
      continue;
    const msg::remove_member order{id, false, shared_secret_principal};
    const auto removed = co_await removes_.remove(order);
    if (!removed.ok())
      co_return "member " + member.name + " has lost its data and cannot be removed: " + one_line(removed);
    msg::log_line("wiped_member_removed")
        .with("member", id)
        .with("name", member.name)
        .journal(member.name + " came back without its data, and joins as a new member.")
        .warn();
  }
  co_return std::string();
}

awaitable<msg::result<std::string>> peer_admission::current_token() {
  const bool revoked = co_await revoke_earlier_tokens();
  if (!revoked)
    co_return msg::failure("it cannot check its join tokens now");
  msg::manage_join_tokens call{.principal = shared_secret_principal};
  auto out = co_await tokens_.manage(call);
  const auto* valid = out.get<msg::join_token_list>();
  const auto half_life_on = static_cast<std::uint64_t>(msg::wall_ms()) + peer_token_seconds * 500;
  if (valid != nullptr && (token_.expires_ms < half_life_on ||
                           std::ranges::count(valid->tokens, token_.id, &msg::join_token_info::id) == 0)) {
    call.seconds = peer_token_seconds;
    out = co_await tokens_.manage(call);
    if (const auto* created = out.get<msg::join_token_list>())
      token_ = created->tokens.at(0);
  }
  if (!out.ok())
    co_return msg::failure(one_line(out));
  co_return token_.token.value_or("");
}

} // namespace holdfast::cluster
