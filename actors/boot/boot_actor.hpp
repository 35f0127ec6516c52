// The actor `boot`, which serves boot files over plain HTTP. Its listener outlives it, and responds with 503 while
// it is restarting or suspended.
#pragma once

#include "actors/boot/boot_server.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "actors/serving/actor_port.hpp"
#include "messages/boot.hpp"
#include "net/http/http_server.hpp"

namespace holdfast::api {

using boot_port = serving::actor_port<boot_server>;

/// Event loop only.
struct boot_listener {
  boot_listener(const boost::asio::any_io_executor& loop, net::http_limits limits);

  /// Digital Rebar also serves boot files on its API port, and its discovery scripts fetch them there.
  [[nodiscard]] net::http_handler api_port_handler() const;

  boost::asio::any_io_executor executor;
  std::shared_ptr<boot_port> port = std::make_shared<boot_port>();
  std::shared_ptr<net::http_server> http;
};

/// Starts it on the listener's loop. The caller subscribes it to the change feed.
[[nodiscard]] msg::boot_actor start_boot(caf::actor_system& system, const runtime::card_ptr& card,
                                         const boot_listener& listener, boot_parts parts);

} // namespace holdfast::api
