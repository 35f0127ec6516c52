#include "actors/standby/sink/contact_call.hpp"

#include "actors/standby/sink/first_contact.hpp"
#include "actors/standby/sink/sink_plan.hpp"
#include "crypto/random.hpp"
#include "net/http/http_client.hpp"
#include "util/json_text.hpp"

#include <chrono>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;

constexpr std::uint16_t contact_port = 8092;
constexpr std::size_t passive_nonce_bytes = 16;
constexpr std::size_t longest_contact_answer = std::size_t{1} << 20;
constexpr auto contact_limit = std::chrono::seconds(10);
constexpr const char* contact_route = "/api/v3/system/standby/contact";

/// Fills `doc`, or says why there is no answer.
std::string read_contact_answer(const net::client_response& response, rapidjson::Document& doc) {
  if (response.failure)
    return response.failure.message;
  const bool read = msg::parse_object(response.body, doc);
  if (response.status < 400)
    return read ? "" : "its response cannot be read";
  if (read && doc.HasMember("Messages") && doc["Messages"].IsArray() && !doc["Messages"].Empty() &&
      doc["Messages"][0].IsString())
    return doc["Messages"][0].GetString();
  return "it returned status " + std::to_string(response.status);
}

net::client_request contact_request(std::string body) {
  net::client_request out;
  out.method = "POST";
  out.target = contact_route;
  out.headers.emplace_back("Content-Type", "application/json");
  out.body = std::move(body);
  return out;
}

} // namespace

awaitable<contact_result> make_contact(boost::asio::any_io_executor executor, contact_wish wish) {
  contact_result out;
  const auto token = read_contact_token(wish.token);
  const auto url = net::parse_url(wish.url, contact_port, out.error);
  if (!url)
    co_return out;
  if (!token) {
    out.error = "--ha-token is not a valid token: give both nodes the same string of at least 20 characters, "
                "or a token from `holdfast users token rocketskates ttl 3y`";
    co_return out;
  }
  net::http_client client(executor, {}); // what the other end shows is part of the proof
  contact_facts facts;
  facts.passive_nonce = net::random_hex(passive_nonce_bytes);
  auto greeting = msg::json_object();
  greeting.text("Node", wish.own_node).text("HaID", wish.ha_id).text("Token", token->shown);
  greeting.text("Nonce", facts.passive_nonce);
  const auto where = *url;
  auto first = contact_request(greeting.take());
  const auto met = co_await client.send(where, std::move(first), contact_limit, longest_contact_answer);
  rapidjson::Document doc;
  out.error = read_contact_answer(met, doc);
  out.wrong_token = !met.failure && (met.status == 401 || met.status == 403);
  if (!out.error.empty())
    co_return out;
  facts.active_nonce = msg::text_at(doc, "Nonce");
  facts.fingerprint = client.last_fingerprint();
  if (!contact_holds(token->secret, contact_side::active, facts, msg::text_at(doc, "Proof"))) {
    out.error = "the node at " + wish.url +
                " was started with another --ha-token, or the connection is being intercepted";
    out.wrong_token = true;
    co_return out;
  }
  const auto theirs = msg::parse_fence(msg::text_at(doc, "History")).value_or(msg::fence_record{});
  if (!of_one_pair(wish.own, wish.history, theirs)) {
    out.error = other_pair_text(msg::text_at(doc, "Node"));
    co_return out;
  }
  net::http_client_options pinned;
  pinned.verify = net::verify_mode::fingerprint;
  pinned.fingerprint = facts.fingerprint;
  client.reconfigure(pinned);
  auto joining = msg::json_object();
  joining.text("Node", wish.own_node).text("HaID", wish.ha_id).text("Token", token->shown);
  joining.text("Nonce", facts.passive_nonce).text("ActiveNonce", facts.active_nonce);
  joining.text("Proof", contact_proof(token->secret, contact_side::passive, facts));
  joining.raw("Record", to_json(wish.record));
  auto second = contact_request(joining.take());
  const auto taken = co_await client.send(where, std::move(second), contact_limit, longest_contact_answer);
  rapidjson::Document given;
  out.error = read_contact_answer(taken, given);
  if (!out.error.empty())
    co_return out;
  const auto state = given.FindMember("State");
  auto parsed = msg::parse_ha_state(state == given.MemberEnd() ? "" : msg::json_of(state->value));
  auto* trust = std::get_if<msg::parsed_ha_state>(&parsed);
  if (trust == nullptr || trust->state.roots.empty()) {
    out.error = "the active node gave no roots";
    co_return out;
  }
  out.node = msg::text_at(given, "Node");
  out.trust = {std::move(trust->state.roots), std::move(trust->state.token)};
  co_return out;
}

} // namespace holdfast::standby
