#include "actors/api/console/member_dialler.hpp"

#include "actors/api/forward/request_forwarder.hpp"

namespace holdfast::api {

std::optional<net::http_url> member_dialler::prepare(const boost::asio::any_io_executor& loop,
                                                     const msg::routing_view& view,
                                                     const msg::routed_member& member, std::string target) {
  std::string why;
  auto url = net::parse_url(member.api_url, 443, why);
  if (!url || !view.credentials)
    return std::nullopt;
  url->node = member.raft_id;
  url->target = std::move(target);
  if (credentials_ != view.credentials) {
    auto options = options_for_members(view);
    options.websocket_idle = std::chrono::seconds(2);
    options.idle_per_host = 0; // a control is sent once, and never on a connection that may have ended
    if (client_)
      client_->reconfigure(std::move(options));
    else
      client_ = std::make_unique<net::http_client>(loop, std::move(options));
    credentials_ = view.credentials;
  }
  return url;
}

} // namespace holdfast::api
