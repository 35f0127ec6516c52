#include "actors/standby/sink/pair_certificate.hpp"

#include "actors/runtime/clock.hpp"
#include "crypto/trust_roots.hpp"
#include "net/http/http_client.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::standby {

namespace {

constexpr std::uint16_t certificate_port = 8092;

/// The certificate has to name an address. Nobody judges a node of a pair by it: it may be behind NAT.
std::string certificate_ip(const msg::ha_state& state) {
  std::string why;
  const auto url = net::parse_url(state.api_url, certificate_port, why);
  return url && net::is_ip(url->host) ? url->host : "127.0.0.1";
}

} // namespace

net::peer_credentials pair_credentials(const msg::ha_state& state, const net::private_key& key,
                                       std::chrono::system_clock::time_point now) {
  const auto root = net::to_credential(state.roots.front());
  return {.own = net::make_node_certificate(root, {state.consensus_id, certificate_ip(state)}, key, now),
          .roots = net::believed_roots(net::to_certificates(state.roots), now),
          .trust = nullptr,
          .any_address = true};
}

void pair_certificate::renew(const msg::ha_state& state, const net::private_key& key, net::tls_slot& slot) {
  const auto now = runtime::clock::now();
  if (state.consensus_enabled || state.roots.empty() ||
      (roots_ == state.roots && now - made_ < net::node_lifetime / 2))
    return;
  made_ = now; // also after a failure: it is not tried twice a second
  roots_ = state.roots;
  try {
    credentials_ = std::make_shared<const net::peer_credentials>(
        pair_credentials(state, key, std::chrono::system_clock::now()));
    slot.set(net::make_peer_context(*credentials_));
    msg::resolve_error("pair_certificate");
  } catch (const std::exception& failed) {
    msg::log_line("pair_certificate").with("reason", failed.what()).raise();
  }
}

msg::content_holder_ptr pair_certificate::holder_among(const std::vector<msg::pair_node>& others) {
  const auto best = std::ranges::max_element(
      others, {}, [](const msg::pair_node& one) { return std::pair(one.reachable, !one.observer); });
  if (best == others.end() || !credentials_)
    return nullptr;
  if (!holder_ || holder_->node != best->id || holder_->api_url != best->api_url ||
      holder_->credentials != credentials_)
    holder_ = std::make_shared<const msg::content_holder>(
        msg::content_holder{best->id, best->api_url, credentials_, true});
  return holder_;
}

} // namespace holdfast::standby
