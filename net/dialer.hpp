// Connects to whichever address of a name accepts first, as in RFC 8305 §5, so that a host that drops packets does not hide
// the others. It needs only Asio, because the static agent is built with it too.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::net {

/// One connect() at a time, on the thread of the socket's executor.
class dialer {
public:
  using endpoints = std::vector<boost::asio::ip::tcp::endpoint>;

  /// Starts the attempts in order, each when an earlier one fails or has taken 250 ms, and all within 750 ms. Moves the first
  /// connection into `socket`. If all fail, returns the error of the last address. There is no time limit but cancel().
  /// `bind_ip` is the source address; empty: the system's choice.
  [[nodiscard]] boost::asio::awaitable<boost::system::error_code>
  connect(boost::asio::ip::tcp::socket& socket, endpoints addresses, std::string bind_ip = {});
  /// Makes a running connect() return operation_aborted.
  void cancel();
  /// The position of the address that the last successful connect() reached.
  [[nodiscard]] std::size_t reached() const { return reached_; }

private:
  struct race;
  std::weak_ptr<race> race_;
  std::size_t reached_ = 0;
};

/// The result of an Asio resolver, for connect().
[[nodiscard]] dialer::endpoints endpoints_of(const boost::asio::ip::tcp::resolver::results_type& found);

} // namespace holdfast::net
