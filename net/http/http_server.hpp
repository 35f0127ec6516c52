// The HTTPS server: HTTP/1.1 over TLS 1.3 and 1.2, one coroutine a connection, everything bounded. It knows
// no route: each request goes to one handler, each error the server finds by itself is worded by the caller's
// error_maker (rest-contract §2). All calls on the loop thread of the executor given.
#pragma once

#include "net/address.hpp"
#include "net/http/connection_places.hpp"
#include "net/http/fast_session.hpp"
#include "net/http/http_exchange.hpp"
#include "net/tls/tls_context.hpp"
#include "util/limit_values.hpp"
#include "util/memory_budgets.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace holdfast::net {

class client_authority;
class tls_stream;

/// Every bound of a server in one place. Sizes in bytes.
struct http_limits {
  std::size_t header_bytes = 64 * 1024;                ///< request line and headers; beyond: 431 and close
  std::size_t header_count = 100;                      ///< beyond: 431 and close
  std::size_t answer_rate = msg::limit_of::answer_rate; ///< least, a second, from any client
  std::size_t unread_each = msg::budgets().unread_answers.each; ///< answers on their way to one user's clients
  std::size_t unread_all = msg::budgets().unread_answers.all;   ///< to everybody's; beyond either: 503 or 504
  /// Queued to all websockets; beyond: the slowest ends.
  std::size_t unread_events = msg::budgets().unread_events;
  std::size_t drain_bytes = 256 * 1024; ///< unread body swallowed to keep a connection; beyond: close
  place_limits places; ///< connections; beyond: the longest idle one of the client that has most ends

  std::chrono::milliseconds handshake_time{5'000};
  /// A new connection is not closed for another of its address, so that a burst from behind a balancer gets through.
  std::chrono::milliseconds newcomer_time{3'000};
  std::chrono::milliseconds first_byte_time{15'000}; ///< from handshake to the first request's first byte
  std::chrono::milliseconds header_time{10'000};     ///< from a head's first byte to its last
  std::chrono::milliseconds idle_time{120'000};      ///< between two requests
  /// The same for strangers, and for everybody while places are scarce.
  std::chrono::milliseconds short_idle_time{1'000 * msg::limit_of::strangers_idle};
  std::chrono::milliseconds body_idle_time{30'000}; ///< without a byte of an awaited body
  std::chrono::milliseconds read_body_time{60'000}; ///< for one whole read_body
  std::chrono::milliseconds write_time{20'000};     ///< for an answer, beyond its bytes / answer_rate
  std::chrono::milliseconds linger_time{2'000};     ///< for a client to take the last answer before a close

  std::size_t stop_together = 8; ///< a stopping server with more connections sends busy clients away in turn
  std::chrono::milliseconds stop_step{30};      ///< between two of them, at most
  std::chrono::milliseconds stop_spread{1'500}; ///< for all of them, at most
  std::chrono::milliseconds stop_grace{100};    ///< then every answer says "Connection: close" for so long
  std::chrono::milliseconds stop_linger{300};   ///< then waits so long for clients still to ask or to leave

  std::size_t websocket_message = 64 * 1024;        ///< received message; longer: close 1009
  std::size_t websocket_queue = 4 * 1024 * 1024;    ///< bytes queued to one client; full: send() says false
  std::chrono::milliseconds websocket_idle{90'000}; ///< silence (pongs count as noise) before it is cut
  /// The queue is full only if its client has also taken nothing for so long. Until then, unread_events bounds it.
  std::chrono::milliseconds websocket_stall{5'000};
};

/// Words an error the server itself answers with. `head` is null when the request could not be read that far.
using error_maker =
    std::function<http_response(unsigned status, std::string_view message, const http_head* head)>;

/// Takes over a connection that speaks HTTP/2. The server keeps the handshake, the connection limits and the close.
class http2_session {
public:
  virtual ~http2_session() = default;
  /// `received` begins with the client's preface. The stream is not used after this has returned.
  virtual boost::asio::awaitable<void> run(std::string received) = 0;
  /// Refuses new requests and ends those that have no end of their own, so that run() returns soon.
  virtual void drain() = 0;
  /// Closes the socket, if the session has moved it to another loop. With `reset`, unsent data is dropped.
  virtual void abort(bool /*reset*/) {}
};

struct http2_connection {
  tls_stream& stream;
  http_head origin; ///< only the addresses and the client's certificate are set
  std::function<bool(const std::string& user)> belongs_to; ///< as in http_exchange
  std::function<void(bool busy)> set_busy{};               ///< whether it has open streams
};
using http2_factory = std::function<std::shared_ptr<http2_session>(http2_connection)>;

struct http_server_options {
  http_limits limits;
  error_maker make_error;       ///< empty: plain text
  fast_session_maker fast_path; ///< empty: the handler gets every request
  int backlog = 1024;
  http2_factory http2{};                                ///< empty: HTTP/1.1 only
  std::shared_ptr<const client_authority> client_ca{};  ///< null: clients are not asked for certificates
  std::function<void()> on_stop{};                      ///< called when stop() begins; may be empty
};

struct http_server_stats {
  std::uint64_t accepted = 0;
  std::uint64_t refused = 0;           ///< no place for the user's connection
  std::uint64_t gave_way = 0;          ///< ended to make room for others
  std::uint64_t handshakes_failed = 0; ///< includes timed out and pushed out
  std::uint64_t requests = 0;
  std::uint64_t bad_requests = 0;   ///< refused before the handler saw them
  std::uint64_t handler_errors = 0; ///< exceptions out of the handler
  std::uint64_t timed_out = 0;      ///< connections cut by a deadline
  std::size_t open = 0;             ///< connections now
  std::size_t handshaking = 0;      ///< of these, not through the TLS handshake
  std::size_t websockets = 0;       ///< of these, upgraded
};

class http_server {
public:
  /// Without `tls` it serves plain HTTP.
  http_server(boost::asio::any_io_executor executor, std::shared_ptr<tls_slot> tls, http_handler handler,
              http_server_options options = {});
  /// Closes every connection at once.
  ~http_server();
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;

  /// Binds, listens and starts to accept; port 0 takes any free one. Returns the address bound. "::" takes
  /// IPv4 too. May be called several times. Throws std::runtime_error naming the address and the reason.
  net_address listen(const net_address& where);

  /// Ends without a reset for clients that behave. First answers say "Connection: close", so that busy clients
  /// leave by themselves: many of them one after the other, lest all shake hands elsewhere at once (VER-05).
  /// Then connections that wait to be accepted are taken in, and no later ones;
  /// idle connections are closed in order, and requests that have arrived are answered. What is left after
  /// `drain`, which begins after http_limits::stop_spread at the latest, is cut.
  boost::asio::awaitable<void> stop(std::chrono::milliseconds drain);

  /// Also listens on addresses that need not be on this host yet, in place of the previous such addresses.
  /// Skips those that a listener covers already. Throws as listen() does.
  void listen_floating_all(const std::vector<std::string>& ips);
  /// Moves the first listener to another IP address. Connections stay open. Throws as listen() does, and then listens as before.
  void move_listener(const std::string& ip);

  /// Ends the connections to a local address that is about to be removed; afterwards their clients would hear nothing.
  /// Websockets are closed, short requests are answered, and what is left after `limit` is reset, as are new connections.
  boost::asio::awaitable<void> vacate(std::string ip, std::chrono::milliseconds limit);
  boost::asio::awaitable<void> vacate_all(std::vector<std::string> ips, std::chrono::milliseconds limit);

  [[nodiscard]] http_server_stats stats() const;

private:
  struct state;
  std::shared_ptr<state> state_;
};

} // namespace holdfast::net
