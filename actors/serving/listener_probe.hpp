// A member calls its own port as a client would, over a new connection, to find a listener that takes no more of them (rule R8,
// docs/operate/failover.md). The active member calls once a second, the others every five; a node that is alone never does. The holder of
// the virtual IP calls that address, also in a pair. Any answer will do. Event loop only.
#pragma once

#include "actors/runtime/clock.hpp"
#include "messages/routing_view.hpp"
#include "net/http/http_client.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

namespace holdfast::api {

struct listener_probe_config {
  net::http_url where;
  std::function<msg::routing_view_ptr()> view;
  std::function<std::uint64_t()> accepted;          ///< connections that the listener has taken so far
  /// After each call: how many in a row have failed and, once they make the listener faulty, how.
  std::function<void(std::uint32_t failures, const std::string& error)> tell;
  /// It sends no request. Failures count only after a first success, because a firewall may reserve the port for other hosts.
  bool connect_only = false;
  /// The virtual IP while this node holds it, else an empty string. May be null.
  std::function<boost::asio::awaitable<std::string>()> virtual_ip;
};

class listener_probe : public std::enable_shared_from_this<listener_probe> {
public:
  listener_probe(const boost::asio::any_io_executor& loop, listener_probe_config config);

  void open();
  void set_host(std::string ip) { config_.where.host = std::move(ip); }
  /// None of the functions of the configuration is called after this.
  void close();

private:
  boost::asio::awaitable<void> run(std::shared_ptr<listener_probe> self);
  boost::asio::awaitable<void> check(std::string virtual_ip);
  boost::asio::awaitable<net::client_failure> call(std::string host, std::chrono::milliseconds limit);
  boost::asio::awaitable<net::client_failure> connect(std::string host, std::chrono::milliseconds limit);

  listener_probe_config config_;
  runtime::timer timer_;
  net::http_client client_;
  std::shared_ptr<net::client_cancel> cancel_;
  std::uint32_t failures_ = 0;
  bool has_connected_ = false;
  bool closed_ = false;
  /// A failure at the virtual IP cannot be checked again without the address, so it counts until then.
  std::chrono::steady_clock::time_point remembered_until_;
};

} // namespace holdfast::api
