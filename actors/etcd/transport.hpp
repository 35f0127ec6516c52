// The two kinds of connection on an etcd port: HTTP/2, which carries gRPC and the gateway, and HTTP/1.1, which carries
// the gateway alone. They turn requests into rpc objects. Event loop only.
#pragma once

#include "actors/etcd/rpc.hpp"
#include "net/http/http_server.hpp"

#include <list>

namespace holdfast::etcd {

/// What the connections of one port share.
struct port_state {
  /// Gets each call that has been routed. It must finish the call, sooner or later.
  std::function<void(rpc_ptr)> start;
  std::string local_user{}; ///< see call_origin
  std::uint16_t local_port = 0;

  /// Calls `drain` when the daemon stops, or at once if it is stopping, unless the result has been released.
  [[nodiscard]] std::shared_ptr<void> on_stop(std::function<void()> drain);
  void stop();
  [[nodiscard]] std::shared_ptr<const call_origin> origin_of(const net::http_head& head) const;
  /// Routes the call and starts it, or finishes it with the reason why not.
  void begin(const rpc_ptr& call) const;

  std::list<std::function<void()>> drains{};
  bool stopping = false;
};
using port_ptr = std::shared_ptr<port_state>;

[[nodiscard]] std::shared_ptr<net::http2_session> make_http2_session(port_ptr port,
                                                                     net::http2_connection connection);
runtime::task serve_http1(port_ptr port, std::shared_ptr<net::http_exchange> exchange);

} // namespace holdfast::etcd
