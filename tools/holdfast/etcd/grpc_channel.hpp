// A blocking gRPC client for unary calls to one server, over TLS or in cleartext. One thread.
#pragma once

#include "tools/client/documents/document.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace holdfast::cli {

struct grpc_address {
  bool tls = false;
  std::string host; ///< an IPv6 address has no brackets
  std::uint16_t port = 0;
};

/// PEM files. Without `ca`, the system's CAs verify the server. Without `key`, it is in `cert`.
struct grpc_tls_files {
  std::string ca;
  std::string cert;
  std::string key;
};

namespace grpc_code {
inline constexpr int ok = 0;
inline constexpr int invalid_argument = 3;
inline constexpr int not_found = 5;
inline constexpr int permission_denied = 7;
inline constexpr int resource_exhausted = 8;
inline constexpr int out_of_range = 11;
inline constexpr int unimplemented = 12;
inline constexpr int unavailable = 14;
inline constexpr int unauthenticated = 16;
} // namespace grpc_code

struct grpc_reply {
  int code = grpc_code::ok;
  std::string error; ///< the server's text for another code
  std::string message;
};

/// A call got no gRPC status.
struct grpc_failure : failure {
  enum class cause : std::uint8_t { unreachable, untrusted_server, client_certificate, other_protocol };
  grpc_failure(cause what_kind, const std::string& detail) : failure{detail}, kind{what_kind} {}
  cause kind;
};

class grpc_channel {
public:
  /// A larger response is not read, and gives resource_exhausted.
  static constexpr std::size_t largest_response = std::size_t{8} << 20;

  /// `on_wait` runs at least ten times a second during a call, and may throw to end it. Throws failure for unusable files.
  grpc_channel(grpc_address address, const grpc_tls_files& files, std::function<void()> on_wait);
  ~grpc_channel();
  grpc_channel(const grpc_channel&) = delete;
  grpc_channel& operator=(const grpc_channel&) = delete;

  /// Connects if necessary. `token`, unless empty, is sent as the metadata `token`. Throws grpc_failure.
  grpc_reply call(const std::string& path, const std::string& message, const std::string& token);

private:
  struct options;
  class connection;
  std::unique_ptr<options> options_;
  std::unique_ptr<connection> connection_;
};

} // namespace holdfast::cli
