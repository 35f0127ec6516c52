#include "actors/cluster/trust_exchange.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "net/http/http_client.hpp"
#include "util/base64.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <charconv>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto challenge_life = 30s;
constexpr std::size_t most_callers = 1024;
constexpr int most_a_second = 5; ///< questions of one address; a member has two
constexpr auto ask_again = 5s;   ///< less than what the active waits for before a new root signs
constexpr auto exchange_limit = 5s;
constexpr std::size_t longest_exchange = 256 * 1024;
constexpr std::size_t shortest_nonce = 16;
constexpr auto unsigned_answer =
    "the response was not signed by that member: check which server has its address";

/// What both signatures are about.
struct exchange_terms {
  std::string cluster;
  std::string asker;    ///< raft id
  std::string answerer; ///< raft id
  std::string nonce;
  std::string fingerprint;
};

std::int64_t steady_ms(std::chrono::steady_clock::time_point at) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(at.time_since_epoch()).count();
}

std::string removal_text(const exchange_terms& terms) {
  return "holdfast trust 0|" + terms.cluster + "|" + terms.asker + "|" + terms.answerer + "|" + terms.nonce +
         "|" + terms.fingerprint;
}

std::string question_text(const exchange_terms& terms, const std::string& challenge) {
  return "holdfast trust 1|" + terms.cluster + "|" + terms.asker + "|" + terms.answerer + "|" + challenge +
         "|" + terms.nonce + "|" + terms.fingerprint;
}

std::string answer_text(const exchange_terms& terms, const std::string& roots) {
  return "holdfast trust 2|" + terms.cluster + "|" + terms.asker + "|" + terms.answerer + "|" + terms.nonce +
         "|" + terms.fingerprint + "|" + net::sha256_hex(roots);
}

std::string signed_by(const net::private_key& key, const std::string& text) {
  const auto signature = net::sign(key, text);
  return net::to_base64({reinterpret_cast<const char*>(signature.data()), signature.size()});
}

bool holds(const net::public_key& key, const std::string& text, const std::string& signature) {
  const auto raw = net::from_base64(signature);
  return raw && key.signed_this(text, *raw);
}

net::client_request to_request(std::string body) {
  net::client_request out;
  out.method = "POST";
  out.target = "/api/v3/system/consensus/trust";
  out.headers.emplace_back("Content-Type", "application/json");
  out.body = std::move(body);
  return out;
}

} // namespace

std::optional<net::public_key> trust_exchange::key_of(const std::string& raft_id) const {
  const auto* record = known_.records().by_raft_id(raft_id);
  const auto raw = record != nullptr ? net::from_base64(record->public_key) : std::nullopt;
  const bool member = std::ranges::any_of(known_.members().members,
                                          [&](const auto& one) { return to_string(one.id) == raft_id; });
  return member && raw ? net::public_key::from_raw(*raw) : std::nullopt;
}

bool trust_exchange::was_removed(const std::string& raft_id) const {
  const auto id = raft::parse_node_id(raft_id);
  return id && known_.members().is_gone(*id);
}

trust_exchange::trust_exchange(const cluster_tools& with)
    : cluster_part(with), secret_(net::random_hex(32)) {}

bool trust_exchange::asks_too_often(const std::string& address) {
  const auto now = runtime::clock::now();
  if (callers_.size() >= most_callers)
    std::erase_if(callers_, [now](const auto& row) { return now - row.second.second_began >= 1s; });
  if (callers_.size() >=
      most_callers) // so many connections cost their callers more than the answers cost this node
    return false;
  auto& one = callers_[address];
  if (now - one.second_began >= 1s)
    one = {now, 0};
  return ++one.in_this_second > most_a_second;
}

std::string trust_exchange::make_challenge(const std::string& raft_id, std::int64_t ends_ms) const {
  const auto ends = std::to_string(ends_ms);
  return ends + "." + net::hmac_sha256_hex(secret_, ends + "|" + raft_id);
}

bool trust_exchange::is_open(const std::string& challenge, const std::string& raft_id) {
  const auto now = runtime::clock::now();
  std::erase_if(answered_, [now](const auto& row) { return row.second < now; });
  std::int64_t ends_ms = 0;
  const auto* end = challenge.data() + std::min(challenge.find('.'), challenge.size());
  const auto read = std::from_chars(challenge.data(), end, ends_ms);
  return read.ec == std::errc{} && read.ptr == end && ends_ms >= steady_ms(now) &&
         !answered_.contains(challenge) && net::same_secret(challenge, make_challenge(raft_id, ends_ms));
}

/// A node that was removed while it was down believes nobody's certificate, so no link can tell it.
awaitable<msg::cluster_answer> trust_exchange::tell_removed(const std::string& raft_id,
                                                            const std::string& nonce) {
  const exchange_terms terms{.cluster = to_string(known_.members().cluster),
                             .asker = raft_id,
                             .answerer = known_.own_raft_id(),
                             .nonce = nonce,
                             .fingerprint = config_.own_fingerprint()};
  co_return msg::cluster_answer::of(
      msg::trust_reply{.removed = true, .signature = signed_by(config_.member_key, removal_text(terms))});
}

awaitable<msg::cluster_answer> trust_exchange::answer(msg::exchange_trust call) {
  const auto& asker = call.raft_id;
  const auto& ticket = call.challenge;
  if ((!ticket.empty() || was_removed(asker)) && asks_too_often(call.from))
    co_return refused(outcome::throttled, "Too many requests for the cluster's roots: try again in a moment");
  const auto& nonce = call.nonce;
  if (known_.state->consensus_enabled && was_removed(asker) && nonce.size() >= shortest_nonce)
    co_return co_await tell_removed(asker, nonce);
  if (ticket.empty() && !follows_leader() && !known_.public_key_of(asker).empty())
    callers_at_[asker] = call.from;
  const auto key = key_of(asker);
  if (!known_.state->consensus_enabled || !key)
    co_return refused(outcome::forbidden,
                      "You are not a member of this cluster, or your key is not known here: re-enroll "
                      "this node (holdfast system ha enroll)");
  const auto ends = runtime::clock::now() + challenge_life;
  if (ticket.empty()) {
    co_return msg::cluster_answer::of(
        msg::trust_reply{make_challenge(asker, steady_ms(ends)), known_.own_raft_id()});
  }
  const bool good = is_open(ticket, asker);
  const exchange_terms terms{.cluster = to_string(known_.members().cluster),
                             .asker = asker,
                             .answerer = known_.own_raft_id(),
                             .nonce = nonce,
                             .fingerprint = config_.own_fingerprint()};
  if (!good || terms.nonce.size() < shortest_nonce ||
      !holds(*key, question_text(terms, ticket), call.signature))
    co_return refused(outcome::forbidden,
                      "The signature is not that of member " + asker +
                          ": if its host was reinstalled or restored from an old backup, re-enroll it");
  answered_.emplace(ticket, ends);
  const auto roots = msg::to_json(known_.state->roots);
  msg::log_line("trust_given").with("member", known_.to_consensus_id(asker)).info();
  co_return msg::cluster_answer::of(msg::trust_reply{
      .roots = known_.state->roots, .signature = signed_by(config_.member_key, answer_text(terms, roots))});
}

std::vector<std::string> trust_exchange::whom_to_ask() const {
  // Who follows a leader gets new roots with the log. To ask others would give a removed member that this node does not
  // know as such a way to hand out roots of its own.
  const bool follows = follows_leader();
  auto out = follows ? std::vector<std::string>() : known_.untrusted;
  for (const auto& [raft_id, address] : callers_at_) {
    if (!follows)
      out.push_back(raft_id);
  }
  if (!config_.verdict || config_.verdict->trouble().empty())
    return out;
  for (const auto& [raft_id, up] : known_.link_up) {
    if (up)
      out.push_back(raft_id);
  }
  return out;
}

awaitable<bool> trust_exchange::renew() {
  asking_ = true;
  const std::shared_ptr<void> done(nullptr, [this](void*) { asking_ = false; });
  const auto now = runtime::clock::now();
  const bool leads = known_.role.role == raft::role::leader && whom_to_ask().empty();
  const auto others = leads ? known_.untrusted : whom_to_ask(); // links may change meanwhile
  for (const auto& raft_id : others) {
    auto& last = asked_[raft_id];
    if (now - last < ask_again)
      continue;
    last = now;
    bool renewed = false;
    std::string trouble;
    try {
      trouble = co_await ask(raft_id, leads, renewed);
    } catch (const std::exception& failure) { // a root or key that cannot be read
      runtime::rethrow_cancellation(failure);
      trouble = failure.what();
    }
    const auto held = trouble.empty() || leads ? std::nullopt : lines_.allow(raft_id, runtime::clock::now());
    if (held)
      msg::log_line("trust_not_renewed")
          .with("member", known_.to_consensus_id(raft_id))
          .with("reason", trouble)
          .with("held_back", *held)
          .warn();
    if (renewed)
      co_return true;
  }
  co_return false;
}

awaitable<std::string> trust_exchange::ask(std::string raft_id, bool only_calls, bool& renewed) {
  const auto members = known_.members();
  if (!known_.has_members())
    co_return "consensus is restarting";
  const auto raw = net::from_base64(known_.public_key_of(raft_id));
  const auto key = raw ? net::public_key::from_raw(*raw) : std::nullopt;
  std::string why;
  auto url = net::parse_url(known_.api_url_of(raft_id), 8092, why);
  if (!key || !url)
    co_return "its address or key is not known here; if this persists, re-enroll this node (holdfast system "
              "ha enroll): " +
        why;
  url->own_certificate = true; // removed members have the key of the cluster's
  if (const auto hint = callers_at_.extract(raft_id);
      hint && !only_calls && !hint.mapped().empty() && std::ranges::count(known_.untrusted, raft_id) == 0)
    url->host = hint.mapped();
  net::http_client_options options;
  if (const auto own = net::parse_endpoint(known_.state->local_addr()); own && only_calls)
    options.bind_ip = own->address;
  net::http_client client(config_.executor, options);
  const auto self = known_.own_raft_id();
  const auto nonce = net::random_hex(16);
  const auto first = to_request(msg::json_object().text("RaftID", self).text("Nonce", nonce).take());
  const auto given = co_await client.send(*url, first, exchange_limit, longest_exchange);
  rapidjson::Document doc;
  if (given.failure || only_calls)
    co_return given.failure.message;
  if (given.status != 200 || !msg::parse_object(given.body, doc))
    co_return "it returned status " + std::to_string(given.status) + " " + given.body.substr(0, 300);
  const exchange_terms terms{.cluster = to_string(members.cluster),
                             .asker = self,
                             .answerer = raft_id,
                             .nonce = nonce,
                             .fingerprint = client.last_fingerprint()};
  if (msg::flag_at(doc, "Removed")) {
    if (!holds(*key, removal_text(terms), msg::text_at(doc, "Signature")))
      co_return unsigned_answer;
    known_.removed_id = self;
    co_return "this node was removed from the cluster";
  }
  const auto ticket = msg::text_at(doc, "Challenge");
  const auto second = to_request(json::encode(
      msg::exchange_trust{self, ticket, nonce, signed_by(config_.member_key, question_text(terms, ticket))}));
  const auto answered = co_await client.send(*url, second, exchange_limit, longest_exchange);
  rapidjson::Document body;
  if (answered.failure)
    co_return answered.failure.message;
  if (answered.status != 200 || !msg::parse_object(answered.body, body) || !body.HasMember("Roots"))
    co_return "it returned status " + std::to_string(answered.status) + " " + answered.body.substr(0, 300);
  const auto roots = msg::json_of(body["Roots"]);
  if (client.last_fingerprint() != terms.fingerprint ||
      !holds(*key, answer_text(terms, roots), msg::text_at(body, "Signature")))
    co_return unsigned_answer;
  // A join may have begun meanwhile, and the roots of the former cluster must not replace those of the new one.
  if (known_.members().cluster != members.cluster || known_.members().self != members.self)
    co_return "this node's membership changed during the exchange";
  co_return co_await take(roots, renewed);
}

awaitable<std::string> trust_exchange::take(const std::string& roots, bool& renewed) {
  std::vector<msg::trust_root> given;
  if (!msg::parse_record(roots, given) || given.empty())
    co_return "its roots cannot be read";
  const auto theirs = net::rank_of(net::to_certificates(given));
  if (theirs <= net::rank_of(net::to_certificates(known_.state->roots)))
    co_return std::string();
  auto next = *known_.state;
  next.roots = std::move(given);
  const auto error = co_await files_.keep_state(std::move(next));
  renewed = true;
  msg::log_line("trust_renewed").with("rank", to_string(theirs)).info();
  co_return error;
}

} // namespace holdfast::cluster
