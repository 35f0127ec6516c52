#include "actors/standby/roles/presence.hpp"

#include "actors/standby/sink/first_contact.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "net/http/http_client.hpp"
#include "util/json_fields.hpp"
#include "util/json_texts.hpp"

#include <algorithm>
#include <tuple>

namespace holdfast::standby {

namespace {

std::vector<std::string> presence_proofs(const std::vector<std::string>& secrets, const std::string& text) {
  std::vector<std::string> out;
  for (const auto& secret : secrets) {
    if (!secret.empty())
      out.push_back(net::hmac_sha256_hex(secret, text));
  }
  return out;
}

bool has_presence_proof(const std::vector<std::string>& proofs, const std::vector<std::string>& secrets,
                        const std::string& text) {
  for (const auto& secret : secrets) {
    const auto wanted = secret.empty() ? std::string() : net::hmac_sha256_hex(secret, text);
    for (const auto& proof : proofs) {
      if (!wanted.empty() && net::same_secret(wanted, proof))
        return true;
    }
  }
  return false;
}

std::string presence_text(const std::string& nonce, const std::string& json) {
  return "presence|" + std::to_string(nonce.size()) + ":" + nonce + json;
}

auto presence_json(auto& one, bool& issued_token) {
  return json::object([&](auto& map) {
    map("Process", one.process, "Id", one.node, "Epoch", one.now.number, "Node", one.now.node, "Active",
        one.active);
    map("Established", one.established, "ServingSince", one.serving_since_ms, "Issued", issued_token);
  });
}

std::optional<probe_result> read_probe_response(const net::client_response& response,
                                                const std::string& nonce,
                                                const std::vector<std::string>& secrets) {
  rapidjson::Document body;
  if (response.failure || response.status != 200 || !msg::parse_object(response.body, body))
    return std::nullopt;
  if (body.HasMember("Proof")) // an active node of release 0.2.0, which takes a probe for a greeting
    return probe_result{{"0.2.0", msg::text_at(body, "Node"), {}, true, true, 0}, false, false};
  const auto json = msg::text_at(body, "Presence");
  probe_result out;
  if (!json::decode_into(json, presence_json(out.other, out.issued_token), json::typing::lenient,
                         msg::call_depth))
    return std::nullopt;
  out.proven = has_presence_proof(json::texts_at(body, "Proofs"), secrets, presence_text(nonce, json));
  out.issued_token = out.proven && out.issued_token;
  return out;
}

} // namespace

bool must_stop(const presence& own, const presence& other) {
  if (!own.active || own.process == other.process)
    return false;
  if (own.established != other.established)
    return other.established;
  if (!other.active)
    return false;
  if (own.established && own.now != other.now)
    return own.now < other.now;
  const auto seniority = [](const presence& one) {
    return std::tuple(one.serving_since_ms == 0, one.serving_since_ms, one.process);
  };
  return seniority(other) < seniority(own);
}

boost::asio::awaitable<std::optional<probe_result>> probe_node(boost::asio::any_io_executor executor,
                                                               probe_request request) {
  constexpr std::uint16_t default_port = 8092;
  constexpr std::size_t longest_response = std::size_t{64} << 10;
  std::string why;
  const auto url = net::parse_url(request.url, default_port, why);
  if (!url)
    co_return std::nullopt;
  const auto token = read_contact_token(request.token).value_or(contact_token{});
  const std::vector<std::string> secrets{token.secret, request.pair_token};
  const auto nonce = net::random_hex(16);
  net::client_request probe;
  probe.method = "POST";
  probe.target = "/api/v3/system/standby/contact";
  probe.headers.emplace_back("Content-Type", "application/json");
  probe.body = json::encode_object("Node", request.own_node, "HaID", request.ha_id, "Token", token.shown,
                                   "Nonce", nonce, "Probe", request.own_url, "Proofs",
                                   presence_proofs(secrets, "probe|" + request.own_url));
  net::http_client_options options;
  options.connect_time = request.connect_time;
  options.idle_per_host = 0;
  net::http_client client(executor, options);
  const auto response = co_await client.send(*url, probe, 2 * request.connect_time, longest_response);
  co_return read_probe_response(response, nonce, secrets);
}

msg::signed_presence probe_response(const presence& own, const std::string& nonce,
                                    const std::vector<std::string>& secrets, bool issued_token) {
  const auto json = json::encode(presence_json(own, issued_token));
  return {json, presence_proofs(secrets, presence_text(nonce, json))};
}

std::string proven_caller(const msg::meet_standby& probe, const std::vector<std::string>& secrets) {
  auto url = probe.probe.value_or("");
  return has_presence_proof(probe.proofs, secrets, "probe|" + url) ? url : std::string();
}

} // namespace holdfast::standby
