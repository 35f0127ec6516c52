// How a connection ends before its local address is removed (http_server::vacate).
#include "net/http/http_connection.hpp"

#include "net/http/connection_exchange.hpp"
#include "net/http/websocket_session.hpp"
#include "util/ip_text.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>

namespace holdfast::net {

namespace {

/// Nothing can be retransmitted once the address is gone. The closing bytes are exempt, because their acknowledgement may be
/// delayed by 40 ms; any response is longer.
bool is_delivered(tcp::socket& socket) {
  constexpr int closing_bytes = 80;
  int unacknowledged = 0;
  return ::ioctl(socket.native_handle(), SIOCOUTQ, &unacknowledged) != 0 || unacknowledged <= closing_bytes;
}

} // namespace

bool http_connection::arrived_at(std::string_view ip) const {
  return same_ip(local_ip_, ip);
}

bool http_connection::wind_down(bool patient) {
  constexpr std::uint16_t service_restart = 1012;

  if (const auto session = socket_.lock()) {
    session->close_with(service_restart, "the virtual IP is moving: reconnect");
    return session->close_sent() && is_delivered(session->socket());
  }
  if (gone_ || upgraded_)
    return true;
  if (http2_) {
    http2_->drain();
    return false;
  }
  if (fast_) {
    busy_since_ = shared_->now;
    recall();
    return false;
  }
  close_after_ = true;
  const bool recent = shared_->now - busy_since_ <= std::chrono::seconds(1);
  if (shut_down_)
    return stream_ && is_delivered(stream_->next_layer());
  if (between_ && !leaving_ && !(patient && recent))
    leave();
  // Transfers and long polls would only delay the move. Their clients resume them.
  const bool long_running = !idle_ && exchange_ && exchange_->connection != nullptr &&
                            (exchange_->head_.method == http_method::get || !body_done_ ||
                             answers_in_pieces_ || (shared_->options.http2 && !gone_callbacks_.empty())) &&
                            !recent;
  if (long_running)
    reset();
  return long_running;
}

void http_connection::reset() {
  const asio::socket_base::linger discard(true, 0);
  error_code ignored;
  if (const auto session = socket_.lock()) {
    session->socket().set_option(discard, ignored);
    session->abort();
  } else if (http2_) {
    http2_->abort(true);
  } else if (stream_) {
    stream_->next_layer().set_option(discard, ignored);
  }
  abort();
}

} // namespace holdfast::net
