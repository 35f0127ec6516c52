#include "actors/cluster/enrolment/join_tickets.hpp"

#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/trust_view.hpp"
#include "actors/runtime/clock.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "net/http/http_client.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::uint64_t ticket_life_s = 10 * 60; ///< unless a shorter one is asked for
/// A root that is replaced after a removal signs after 10 s at the latest, also while members are down.
constexpr auto longest_settling = 15s;
constexpr auto longest_issuing = 3s;
constexpr auto redeem_limit = 25s;
constexpr const char* unsettled =
    "The cluster is rotating its trust root and token after a removal: try again in a moment";

std::string ticket_text(const std::string& id, const std::string& nonce, const std::string& fingerprint) {
  return "holdfast-ticket|" + id + "|" + nonce + "|" + fingerprint;
}

} // namespace

/// A removed member may have made tickets, and read those of others.
std::string join_tickets::mark_of_trust() const {
  return net::sha256_hex(known_.records().token.holder + "|" +
                         std::to_string(known_.records().trust.cut_below))
      .substr(0, 16);
}

awaitable<bool> join_tickets::trust_is_settled(bool for_ticket) {
  const std::function<bool()> settled = [this, for_ticket] {
    // The token of the founding has no holder, and is replaced within a second.
    return opens_cluster(*known_.state, known_.records()) &&
           !(for_ticket && known_.records().token.holder.empty());
  };
  co_await node_.view(msg::consistency::local);
  const bool is_settled = co_await runtime::wait_until(settled, longest_settling);
  // The newcomer pins this node's certificate. One that cannot be renewed stays, so that is no reason to refuse.
  const std::function<bool()> issued = [this] { return !config_.awaits_certificate(); };
  if (is_settled && for_ticket)
    co_await runtime::wait_until(issued, longest_issuing);
  co_return is_settled;
}

std::vector<std::string> find_expired_tickets(const msg::object_view& view, std::uint64_t now_ms) {
  std::vector<std::string> out;
  const auto first = msg::ticket_key("");
  view.scan(msg::cluster_prefix, first, [&](std::string_view key, const msg::object_ref& object) {
    msg::ticket_record ticket;
    const bool is_ticket = key.starts_with(first);
    if (is_ticket && (!msg::parse_record(object->json, ticket) || ticket.expires_ms < now_ms))
      out.emplace_back(key);
    return is_ticket;
  });
  return out;
}

/// GlobalHaState with its secrets; every key is there (a client decodes it over what it has).
awaitable<msg::cluster_answer> join_tickets::introduction() {
  const bool settled = co_await trust_is_settled();
  if (!settled)
    co_return refused(outcome::unavailable, unsettled);
  const auto kept = known_.state; // another one may be in its place before the answer comes
  const auto& state = *kept;
  const auto raw = co_await node_.status();
  const auto* to_join = known_.active_record(raw);
  std::string hostname;
  if (known_.records().global)
    hostname = known_.records().global->server_hostname;
  co_return msg::cluster_answer::of(msg::introduction{
      state.load_balanced, state.enabled, state.consensus_enabled,
      to_join != nullptr ? to_join->api_url : state.consensus_join, state.virt_addr, hostname,
      state.active_uri, state.token, state.ha_id, state.valid, state.roots,
      state.extra_virt_addrs.empty() ? std::nullopt : std::optional(state.extra_virt_addrs)});
}

awaitable<msg::cluster_answer> join_tickets::make(msg::make_ticket call) {
  if (!known_.state->consensus_enabled)
    co_return refused(outcome::conflict,
                      "This node is not in a cluster yet: enroll it with its own URL first");
  const command what{call, plan_on_active};
  const auto begun = co_await runner_.run(what);
  if (!begun.proceeds)
    co_return begun.answer;
  const auto life_s = call.seconds.value_or(ticket_life_s);
  if (life_s < 1 || life_s > ticket_life_s)
    co_return refused(outcome::invalid, "Seconds must be from 1 to " + std::to_string(ticket_life_s) +
                                            ": how long the ticket may be used");
  const bool settled = co_await trust_is_settled(true);
  if (!settled)
    co_return refused(outcome::unavailable, unsettled);
  msg::ticket_record ticket;
  ticket.trust = mark_of_trust();
  ticket.secret = net::random_hex(32);
  ticket.expires_ms = static_cast<std::uint64_t>(msg::wall_ms()) + life_s * 1000;
  ticket.created_by = call.principal;
  const auto id = net::random_hex(8);
  msg::transaction tx;
  tx.principal = call.principal;
  tx.mutations.push_back({std::string(msg::cluster_prefix), msg::ticket_key(id), to_json(ticket)});
  const auto written = co_await node_.write(std::move(tx));
  if (written.status != msg::write_status::applied)
    co_return refused(outcome::unavailable, "The ticket could not be written: " + written.reason);
  co_return msg::cluster_answer::of(msg::join_ticket{known_.state->api_url, config_.own_fingerprint(), id,
                                                     ticket.secret, ticket.expires_ms});
}

/// The ticket's holder proves it knows the secret, over the certificate it has pinned; the ticket is gone
/// before the introduction leaves.
awaitable<msg::cluster_answer> join_tickets::redeem(msg::redeem_ticket call) {
  const auto& id = call.id;
  const auto& nonce = call.nonce;
  const auto read =
      co_await config_.ask->ask(config_.replay, 5s, msg::read_atom::value, msg::consistency::linear);
  const auto object = read && read.value->view
                          ? read.value->view->get(msg::cluster_prefix, msg::ticket_key(id))
                          : msg::object_ref{};
  msg::ticket_record ticket;
  const std::string not_good = "The ticket is unknown, used or expired: get a new one";
  // A join token has no stored secret, so anybody could compute this proof for it.
  if (nonce.size() < 16 || !object || !msg::parse_record(object->json, ticket) || ticket.secret.empty() ||
      ticket.expires_ms < static_cast<std::uint64_t>(msg::wall_ms()) ||
      !net::same_secret(
          call.proof, net::hmac_sha256_hex(ticket.secret, ticket_text(id, nonce, config_.own_fingerprint()))))
    co_return refused(outcome::forbidden, not_good);
  const bool settled = co_await trust_is_settled();
  if (!settled) // the ticket is not spent
    co_return refused(outcome::unavailable, unsettled);
  if (ticket.trust != mark_of_trust())
    co_return refused(outcome::forbidden, not_good);
  msg::transaction tx;
  tx.preconditions.push_back(
      {std::string(msg::cluster_prefix), msg::ticket_key(id), msg::expectation::revision, object->rev});
  tx.mutations.push_back({std::string(msg::cluster_prefix), msg::ticket_key(id), std::nullopt});
  const auto written = co_await node_.write(std::move(tx));
  if (written.status != msg::write_status::applied)
    co_return refused(
        written.status == msg::write_status::conflict ? outcome::forbidden : outcome::unavailable, not_good);
  co_return co_await introduction();
}

awaitable<std::string> join_tickets::use(const msg::join_ticket& ticket, msg::ha_state& posted) {
  const auto nonce = net::random_hex(16);
  std::string why;
  auto url = net::parse_url(ticket.url, 8092, why);
  if (!url)
    co_return "the ticket's Url: " + why;
  url->own_certificate = true; // removed members have the key of the cluster's
  net::http_client_options options;
  options.verify = net::verify_mode::fingerprint;
  options.fingerprint = ticket.fingerprint;
  net::http_client client(config_.executor, options);
  net::client_request request;
  request.method = "POST";
  request.target = "/api/v3/system/consensus/redeem";
  request.headers.emplace_back("Content-Type", "application/json");
  request.body = json::encode(msg::redeem_ticket{
      ticket.id, nonce,
      net::hmac_sha256_hex(ticket.secret, ticket_text(ticket.id, nonce, ticket.fingerprint))});
  const auto response = co_await client.send(*url, request, redeem_limit, std::size_t{1} << 20);
  if (response.failure) { // the answer tells nobody what listens where; this host's log does
    msg::log_line("join_ticket_not_used")
        .with("url", ticket.url)
        .with("reason", response.failure.message)
        .warn();
    co_return "the issuing node could not be contacted (see join_ticket_not_used in this node's log); check "
              "that this node reaches the cluster's API, then get a new ticket";
  }
  const auto given = json::decode<msg::introduction>(response.body);
  if (response.status == 503)
    co_return "the cluster cannot be joined right now: try again in a moment";
  if (response.status != 200 || !given)
    co_return "the cluster did not accept the ticket: get a new one";
  adopt_introduction(*given, posted);
  co_return std::string{};
}

void adopt_introduction(const msg::introduction& from, msg::ha_state& posted) {
  posted.enabled = from.enabled;
  posted.consensus_enabled = from.consensus_enabled;
  posted.consensus_join = from.consensus_join;
  posted.ha_id = from.ha_id;
  posted.load_balanced = from.load_balanced;
  posted.virt_addr = from.virt_addr;
  posted.active_uri = from.active_uri;
  posted.roots = from.roots;
  posted.token = from.token;
  posted.extra_virt_addrs = from.extra_virt_addrs.value_or(std::vector<std::string>());
}

} // namespace holdfast::cluster
