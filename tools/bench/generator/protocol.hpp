// What the load generator says to each kind of server, and how it finds the ends of the answers. No sockets.
#pragma once

#include <cstddef>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::bench {

enum class operation { put, create, get, watch };

struct request {
  std::size_t client; ///< comes back with the answer
  operation what;
  std::string_view key;
  std::string_view value;
};

struct answer {
  std::size_t client;
  int status;            ///< as in HTTP; the other protocols have 200 and 500
  std::string message{}; ///< of a watch, which has one answer for each message
};

/// The state of one connection. Throws std::runtime_error when the server says what it cannot follow.
class protocol {
public:
  virtual ~protocol() = default;

  /// Appends the bytes of the request to `out`. gRPC alone takes another before the answer has come.
  virtual void ask(const request& one, std::string& out) = 0;

  /// Removes what is whole from `in`, and appends the answers in it. What the protocol owes the server goes to `out`.
  virtual void take(std::string& in, std::vector<answer>& answers, std::string& out) = 0;
};

/// Holdfast's profiles. With a `query`, a get asks for the list with that query, in which {} stands for the key.
[[nodiscard]] std::unique_ptr<protocol> make_http(std::string authorization, std::string query);
/// Holdfast's keys.
[[nodiscard]] std::unique_ptr<protocol> make_keys(std::string authorization);

/// Put, linearizable Range and Watch of etcd. An empty `token` is not sent. With a `batch` above 1, a
/// create is a transaction that puts so many keys: KEY-0, KEY-1, …
[[nodiscard]] std::unique_ptr<protocol> make_grpc(std::string token, std::size_t batch = 1);

/// SET of Redis; it reads nothing.
[[nodiscard]] std::unique_ptr<protocol> make_redis();

/// Publishes to the subject "bench.KEY" and waits for the acknowledgement of JetStream; it reads nothing.
[[nodiscard]] std::unique_ptr<protocol> make_nats(std::string inbox);

} // namespace holdfast::bench
