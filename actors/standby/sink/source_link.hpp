// The sink's connection to the active node: finds it, proves itself, keeps the stream open, and tries again every 1 to 15 s.
// Event loop only. Requirements: CFG-10, SYN-04.
#pragma once

#include "actors/standby/sink/contact_call.hpp"
#include "crypto/identity.hpp"
#include "messages/standby.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::standby {

class source_link {
public:
  struct wiring {
    boost::asio::any_io_executor executor;
    std::string token; ///< secret; of the first contact
    net::private_key member_key = net::private_key::generate();
    std::string hostname; ///< for people
    /// What the node runs with; its roots make the certificate that the source is shown.
    std::function<msg::ha_state_ptr()> ha_state;
    keep_trust_call keep_trust;
    /// Made anew for each connection. Nothing: this node is not ready for one.
    std::function<std::optional<msg::stream::hello>()> hello;
    /// The next frame comes after next().
    std::function<void(msg::stream_frame)> on_frame;
    /// The connection is gone, or was never there: why, for people.
    std::function<void(const std::string& why)> on_lost;
  };
  explicit source_link(wiring with);
  ~source_link();

  /// Follows that source from now on; null: none. Ends a connection to another one.
  void follow(msg::sink_orders_ptr orders);
  /// The last frame is dealt with.
  void next();
  /// Nothing is sent while there is no connection.
  void send(msg::stream_frame frame);
  /// Ends the connection once what was given to send() is on its way. The next one comes by itself.
  void end(std::string why);
  /// For good: nothing is called any more.
  void close();

private:
  struct state;
  std::shared_ptr<state> state_;
};

} // namespace holdfast::standby
