// Lets a passive member serve event streams, so that they outlive the active node (contract §6). Changes of objects
// come from what the member applies itself: none is missed. All other events (posted ones, log lines, logins,
// notices) come from the active node over one websocket, which the member holds while it has streams:
//
//   GET /api/v3/system/consensus/events    for members, proven by their certificate; the active node alone serves it
//
// Its first message acknowledges, each further one is an event as clients get it. Event loop only.
// Requirement: API-33.
#pragma once

#include "actors/api/events/event_hub.hpp"
#include "actors/api/forward/request_forwarder.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/runtime/clock.hpp"

#include <chrono>
#include <memory>
#include <string>

namespace holdfast::api {

class event_relay {
public:
  /// A member that hears no active node for so long ends its streams: it may be cut off from the changes, too.
  static constexpr std::chrono::seconds patience{10};

  /// All three are borrowed and outlive this.
  event_relay(event_hub& hub, request_forwarder& forwarder, first_loop_services& shared)
      : hub_(hub), forwarder_(forwarder), shared_(shared) {}

  /// Has the events of the active node arrive here for as long as the result is held, so that this member may serve
  /// a stream. Null on the active node, without one, and while that is of a release without the route. `owner`
  /// keeps this object alive; it is held while the relay runs.
  boost::asio::awaitable<std::shared_ptr<void>> hold(std::shared_ptr<void> owner);

private:
  using clock = runtime::clock;

  boost::asio::awaitable<void> run(std::shared_ptr<void> owner);
  boost::asio::awaitable<void> connect(std::shared_ptr<void> owner, std::string active_id);
  boost::asio::awaitable<void> read(std::shared_ptr<void> owner, std::shared_ptr<net::websocket> from);
  void disconnect();

  event_hub& hub_;
  request_forwarder& forwarder_;
  first_loop_services& shared_;
  std::shared_ptr<net::websocket> source_; ///< null: not connected
  std::string source_id_;                  ///< ConsensusID of its other end
  bool heard_ = false;                     ///< it has acknowledged
  bool running_ = false;
  std::uint64_t failures_ = 0; ///< attempts to connect that failed
  std::weak_ptr<void> held_;
};

/// The active node's end.
void add_event_relay_route(router& routes, event_hub& hub);

} // namespace holdfast::api
