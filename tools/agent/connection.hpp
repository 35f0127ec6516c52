// One HTTPS connection to the API, with blocking calls. net/http is not used, because it needs libraries that Debian has
// only as shared objects.
#pragma once

#include "tools/agent/server_trust.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <stdexcept>

namespace holdfast::agent {

using steady_clock = std::chrono::steady_clock;

struct request {
  std::string method;
  std::string path; ///< below /api/v3/, with the query, encoded
  std::string body{};
  std::map<std::string, std::string> headers{};
};

struct response {
  unsigned status = 0;
  std::string body{};
  std::string etag{};
  std::string cause{}; ///< X-Holdfast-Cause

  [[nodiscard]] bool ok() const { return status < 400; }
};

/// The outcome of the request is unknown.
struct no_response : std::runtime_error {
  using runtime_error::runtime_error;
};
/// Nothing was sent.
struct untrusted_server : no_response {
  using no_response::no_response;
};

/// For one segment of a path.
[[nodiscard]] std::string url_encoded(std::string_view text);

class connection {
public:
  /// Throws std::runtime_error for an invalid URL. Connects with the first request, and again after a failure.
  connection(const std::string& url, server_trust trust);
  connection(connection&&) noexcept;
  ~connection();

  /// One attempt. Throws no_response or stopped.
  [[nodiscard]] response exchange(const request& what, steady_clock::time_point deadline);

private:
  class state;
  std::unique_ptr<state> state_;
};

} // namespace holdfast::agent
