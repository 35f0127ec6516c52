// The order in which TLS handshakes of a server take their steps. Included by .cpp files only.
//
// One step costs up to some milliseconds of the event loop, because the client chooses the key exchange.
// Without turns the steps of all clients that come together would follow one another. The links between
// members, which carry the heartbeats, would have to wait until the last of them.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <boost/asio/io_context.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>

#include "net/tls/io_handler.hpp"

namespace holdfast::net {

/// One per event loop, found with `asio::use_service`; used on its thread alone.
class handshake_turns final : public asio::execution_context::service {
public:
  /// Members do not wait behind all clients: the lanes take turns.
  enum class lane : std::uint8_t { clients, members };

  using key_type = handshake_turns;
  static asio::execution_context::id id;

  explicit handshake_turns(asio::execution_context& loop);

  /// `next` is called when its turn has come. Between two looks at the sockets, steps take about half of the time, or
  /// one runs if the loop has nothing else to do.
  void wait(lane which, io_handler next);

private:
  void shutdown() noexcept override;
  void schedule();
  void next();

  asio::io_context& loop_;
  std::array<std::deque<io_handler>, 2> waiting_;
  std::size_t turn_ = 0; ///< the lane that is asked first
  bool scheduled_ = false;
  std::chrono::nanoseconds scheduled_at_{}; ///< CPU time of the thread
};

} // namespace holdfast::net
