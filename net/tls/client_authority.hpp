// Identifies TLS clients by their certificates. A certificate is optional, and one that is not trusted does not fail
// the handshake, so that the client can be told why. Any thread.
#pragma once

#include "net/http/http_exchange.hpp"

#include <openssl/types.h>

namespace holdfast::net {

class client_authority {
public:
  /// `pem` holds the trusted CAs, and `source` names it in errors. Throws tls_error.
  client_authority(std::string_view pem, const std::string& source);

  /// Call it before the handshake.
  static void request_certificate(SSL* ssl);
  /// Call it after the handshake.
  [[nodiscard]] client_certificate verify(SSL* ssl) const;

private:
  std::shared_ptr<X509_STORE> store_;
};

} // namespace holdfast::net
