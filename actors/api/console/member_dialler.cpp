#include "actors/api/console/member_dialler.hpp"

#include "actors/api/forward/request_forwarder.hpp"
#include <algorithm>

namespace holdfast::api {

std::optional<net::http_url> member_dialler::prepare(const boost::asio::any_io_executor& loop,
                                                     const msg::routing_view& view,
                                                     const msg::routed_member& member, std::string target) {
  std::string why;
  auto url = net::parse_url(member.api_url, 443, why);
  if (url && !view.clustered &&
      !member.api_fingerprint.empty()) { // a node of a pair has signed its fingerprint
    url->target = std::move(target);
    trust_pair(loop, view);
    return url;
  }
  if (!url || !view.credentials)
    return std::nullopt;
  url->node = member.raft_id;
  url->target = std::move(target);
  if (credentials_ != view.credentials) {
    auto options = options_for_members(view);
    options.websocket_idle = std::chrono::seconds(2);
    options.idle_per_host = 0; // a control is sent once, and never on a connection that may have ended
    configure_client(client_, loop, std::move(options));
    credentials_ = view.credentials;
  }
  return url;
}

void member_dialler::trust_pair(const boost::asio::any_io_executor& loop, const msg::routing_view& view) {
  net::http_client_options options;
  options.verify = net::verify_mode::judged;
  options.judge = [nodes = view.known](const net::shown_certificate& shown) -> std::string {
    const bool known =
        std::ranges::count(nodes, shown.fingerprint, &msg::routed_member::api_fingerprint) != 0;
    return known ? "" : "its certificate does not belong to this pair";
  };
  options.connect_time = std::chrono::seconds(1);
  options.websocket_idle = std::chrono::seconds(2);
  options.idle_per_host = 0;
  configure_client(client_, loop, std::move(options));
  credentials_ = nullptr;
}

} // namespace holdfast::api
