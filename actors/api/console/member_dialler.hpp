// Reaches the API of any other member over the cluster's TLS, for what concerns that member itself. The caller sends a client's own
// credential, which that member judges. Event loop only.
#pragma once

#include "messages/routing_view.hpp"
#include "net/http/http_client.hpp"

#include <memory>
#include <optional>

namespace holdfast::api {

class member_dialler {
public:
  /// Nothing while this node has no certificate of the cluster, or does not know that member's address.
  [[nodiscard]] std::optional<net::http_url> prepare(const boost::asio::any_io_executor& loop,
                                                     const msg::routing_view& view,
                                                     const msg::routed_member& member, std::string target);
  /// Only after prepare() gave a URL. Its websockets end when the member is silent for two seconds.
  [[nodiscard]] net::http_client& client() { return *client_; }

private:
  void trust_pair(const boost::asio::any_io_executor& loop, const msg::routing_view& view);

  std::unique_ptr<net::http_client> client_;
  std::shared_ptr<const net::peer_credentials> credentials_; ///< what client_ was made with
};

} // namespace holdfast::api
