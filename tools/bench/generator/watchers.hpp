// Many gRPC watchers of one key, and the client that writes it.
#pragma once

#include "protocol.hpp"
#include "tls_connection.hpp"

#include <deque>
#include <vector>

namespace holdfast::bench {

/// Throws std::runtime_error if a watcher misses an event, gets another one, or is cancelled.
class watchers {
public:
  watchers(SSL_CTX* context, std::string address, std::uint16_t port, std::string token);

  /// Opens a connection with one watch on each of its streams, and waits until the server has confirmed them.
  void add_connection(std::size_t streams);

  /// Puts a new value of at least this size, and waits for the response and for every watcher's event.
  void deliver(std::size_t value_size);

private:
  struct link {
    std::unique_ptr<tls_connection> tls;
    std::unique_ptr<protocol> calls;
    std::string in, out;
  };

  link& connect();
  /// Waits for one answer to each client from `first` on. The answers of watchers must contain `value`.
  void await_answers(std::size_t first, std::string_view value);

  SSL_CTX* context_;
  std::string address_, token_;
  std::uint16_t port_;
  descriptor poll_;
  std::deque<link> links_;
  link* writer_ = nullptr;
  std::size_t clients_ = 1; ///< the writer is client 0
  std::size_t puts_ = 0;
};

} // namespace holdfast::bench
