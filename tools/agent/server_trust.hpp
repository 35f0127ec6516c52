// Decides whether the server of a TLS connection is the agent's cluster.
#pragma once

#include <string>

using SSL = struct ssl_st;

namespace holdfast::agent {

struct server_trust {
  std::string ca_file{}; ///< PEM; read for each connection, so that it can be replaced

  /// Throws std::runtime_error if no server could be verified.
  void check() const;
  /// After the handshake: why the server must get no request, or an empty string.
  [[nodiscard]] std::string objection(SSL* connection, const std::string& host) const;
};

} // namespace holdfast::agent
