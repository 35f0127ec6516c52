#include "actors/cluster/enrolment/cluster_proof.hpp"

#include "actors/cluster/enrolment/admission.hpp"
#include "actors/protocol/member_protocol.hpp"
#include "crypto/random.hpp"
#include "crypto/trust_roots.hpp"
#include "net/tls/signature.hpp"
#include "util/base64.hpp"
#include "util/json_fields.hpp"

namespace holdfast::cluster {

using boost::asio::awaitable;

namespace {

bool is_valid_proof(const msg::cluster_proof& proof, const std::string& text,
                    const std::vector<std::string>& roots) {
  try {
    const auto root = net::to_certificate({{proof.root}, {}});
    const auto raw = net::from_base64(proof.signature).value_or("");
    return std::ranges::count(roots, root.info().fingerprint) > 0 &&
           net::signature_holds(root, text, std::vector<std::uint8_t>(raw.begin(), raw.end()));
  } catch (const net::identity_error&) {
    return false;
  }
}

} // namespace

awaitable<net::client_response> post_to_node(net::http_client& client, std::string api_url, std::string verb,
                                             std::string body, std::chrono::seconds limit) {
  net::client_response invalid;
  auto url = net::parse_url(api_url, 8092, invalid.failure.message);
  invalid.failure.kind = net::client_error::resolve;
  if (!url)
    co_return invalid;
  url->own_certificate = true;
  net::client_request request;
  request.method = "POST";
  request.target = "/api/v3/system/consensus/" + verb;
  request.headers.emplace_back("Content-Type", "application/json");
  request.body = std::move(body);
  co_return co_await client.send(*url, request, limit, std::size_t{1} << 20);
}

awaitable<msg::result<std::string>> verify_cluster(net::http_client& client, std::string api_url,
                                                   std::vector<std::string> roots,
                                                   std::chrono::seconds limit) {
  const msg::prove_cluster call{std::string(own_certificate_nonce) + net::random_hex(32),
                                roots.size() == 1 ? roots.front() : ""};
  const auto response = co_await post_to_node(client, api_url, "prove", json::encode(call), limit);
  if (response.failure)
    co_return msg::failure(response.failure.message);
  const auto proof = response.status == 200 ? json::decode<msg::cluster_proof>(response.body) : std::nullopt;
  if (!proof)
    co_return msg::failure(protocol::decode_error(response.status, response.body).messages.front());
  net::http_client_options pinned;
  pinned.verify = net::verify_mode::fingerprint;
  pinned.fingerprint = client.last_fingerprint();
  if (!is_valid_proof(*proof, proof_text(call.nonce, pinned.fingerprint), roots))
    co_return msg::failure("it cannot prove that it belongs to the cluster of the introduction or token: get "
                           "a new one, and check which server has that address");
  client.reconfigure(pinned);
  co_return pinned.fingerprint;
}

} // namespace holdfast::cluster
