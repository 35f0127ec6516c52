// The two kinds of connection on an etcd port: HTTP/2, which carries gRPC and the gateway, and HTTP/1.1, which carries
// the gateway alone. They turn requests into rpc objects. An HTTP/2 connection moves to one of the port's loops for its
// whole life. Of an HTTP/1.1 connection, only the calls do.
#pragma once

#include "actors/etcd/loop_set.hpp"
#include "net/http/http_server.hpp"

namespace holdfast::etcd {

/// What the connections of one port share.
struct port_state {
  std::shared_ptr<loop_set> loops;
  std::string local_user; ///< see call_origin
  std::uint16_t local_port = 0;

  [[nodiscard]] std::shared_ptr<const call_origin> origin_of(const net::http_head& head) const;
};
using port_ptr = std::shared_ptr<const port_state>;

// First request loop.
[[nodiscard]] std::shared_ptr<net::http2_session> serve_http2(port_ptr port,
                                                              net::http2_connection connection);
runtime::task serve_http1(port_ptr port, std::shared_ptr<net::http_exchange> exchange);

/// The result is used on `loop`, which has the connection's stream and calls its functions.
[[nodiscard]] std::shared_ptr<net::http2_session> make_http2_session(port_ptr port, io_loop& loop,
                                                                     net::http2_connection connection);

} // namespace holdfast::etcd
