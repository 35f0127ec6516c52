// Several websockets at once, for a program that has one thread and also waits for keys. The real ones are HTTPS
// (https_transport.hpp); tests have their own.
#pragma once

#include "tools/client/transport.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace holdfast::cli {

struct socket_target {
  std::string endpoint;
  request what;
  std::string ca_file;
  transport::judge says; ///< of the server's certificate, before anything is sent
};

struct socket_event {
  int socket = 0;
  bool ended = false;  ///< or never opened; nothing more comes of it
  std::string text;    ///< a message, or why it ended
  unsigned status = 0; ///< of a server that declined
};

class socket_set {
public:
  virtual ~socket_set() = default;
  /// Returns at once, with a number that is not 0. The server has `looking_limit` to accept.
  virtual int open(const socket_target& target) = 0;
  /// The message waits while the socket opens. One for a socket that has ended is dropped.
  virtual void send(int socket, const std::string& message) = 0;
  /// No event of it comes afterwards.
  virtual void close(int socket) = 0;
  /// Nothing when `limit` has passed. What has arrived is given out whatever the limit.
  virtual std::optional<socket_event> next(std::chrono::milliseconds limit) = 0;
  /// A clock that never goes back.
  [[nodiscard]] virtual std::chrono::milliseconds now() const = 0;
};

} // namespace holdfast::cli
