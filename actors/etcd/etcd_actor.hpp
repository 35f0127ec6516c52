// The actor `etcd`, which serves etcd's v3 API. Its listeners outlive it, and refuse calls as unavailable while it is
// restarting or suspended.
#pragma once

#include "actors/etcd/etcd_parts.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "actors/serving/actor_port.hpp"
#include "messages/etcd.hpp"
#include "net/http/http_server.hpp"

namespace holdfast::etcd {
class server;
struct client_budgets;
} // namespace holdfast::etcd

namespace holdfast::api {

/// On the API's port; see forwarder.hpp.
inline constexpr std::string_view etcd_forward_path = "/etcd/forward";

/// Event loop only.
class etcd_listener : public std::enable_shared_from_this<etcd_listener> {
public:
  explicit etcd_listener(boost::asio::any_io_executor loop);

  /// For the TLS port. `client_ca` may be null.
  [[nodiscard]] std::shared_ptr<net::http_server>
  make_server(std::shared_ptr<net::tls_slot> tls, net::http_limits limits,
              std::shared_ptr<const net::client_authority> client_ca);
  /// For the cleartext port, whose clients act as `user`.
  [[nodiscard]] std::shared_ptr<net::http_server> make_local_server(net::http_limits limits, std::string user,
                                                                    std::uint16_t local_port);
  /// The handler of etcd_forward_path.
  [[nodiscard]] net::http_handler forward_handler();

  const boost::asio::any_io_executor executor;
  const std::shared_ptr<etcd::client_budgets> budgets;
  serving::actor_port<etcd::server> actor;
  std::uint64_t requests = 0;

private:
  [[nodiscard]] std::shared_ptr<net::http_server> make_port(std::shared_ptr<net::tls_slot> tls,
                                                            net::http_server_options options,
                                                            std::string user, std::uint16_t local_port);
};

/// Starts it on the listener's loop. The caller subscribes it to the change feed.
[[nodiscard]] msg::etcd_actor start_etcd(caf::actor_system& system, const runtime::card_ptr& card,
                                         std::shared_ptr<etcd_listener> listener, etcd::etcd_parts parts);

} // namespace holdfast::api
