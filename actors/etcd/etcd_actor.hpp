// The actor `etcd`, which serves etcd's v3 API. Its listeners outlive it, and refuse calls as unavailable while it is
// restarting or suspended. Each further loop of the port has a child, such as `etcd:2`; if one exits, all do.
#pragma once

#include "actors/etcd/etcd_parts.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "messages/etcd.hpp"
#include "net/http/http_server.hpp"

namespace holdfast::etcd {
class loop_set;
} // namespace holdfast::etcd

namespace holdfast::api {

/// On the API's port; see forwarder.hpp.
inline constexpr std::string_view etcd_forward_path = "/etcd/forward";

/// First request loop only.
class etcd_listener {
public:
  /// Without `own_loops`, the port runs on `first`. All loops run while `life` has further owners.
  etcd_listener(caf::actor_system& system, runtime::directory_ptr directory, boost::asio::io_context& first,
                const std::vector<boost::asio::io_context*>& own_loops, const serving::node_state& node,
                const std::shared_ptr<void>& life);

  /// For the TLS port. `client_ca` may be null.
  [[nodiscard]] std::shared_ptr<net::http_server>
  make_server(std::shared_ptr<net::tls_slot> tls, net::http_limits limits,
              std::shared_ptr<const net::client_authority> client_ca);
  /// For the cleartext port, whose clients act as `user`.
  [[nodiscard]] std::shared_ptr<net::http_server> make_local_server(net::http_limits limits, std::string user,
                                                                    std::uint16_t local_port);
  /// The handler of etcd_forward_path.
  [[nodiscard]] net::http_handler forward_handler();

  /// Starts the actors, `etcd` first. The caller supervises that one, and subscribes all to the change feed.
  [[nodiscard]] std::vector<msg::etcd_actor>
  start_actors(const std::function<etcd::etcd_parts(boost::asio::io_context&)>& parts_for);

private:
  [[nodiscard]] std::shared_ptr<net::http_server> make_port(std::shared_ptr<net::tls_slot> tls,
                                                            net::http_server_options options,
                                                            std::string user, std::uint16_t local_port);

  caf::actor_system& system_;
  runtime::directory_ptr directory_;
  std::shared_ptr<etcd::loop_set> loops_;
};

} // namespace holdfast::api
