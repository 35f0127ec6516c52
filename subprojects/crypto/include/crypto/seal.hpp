// Secrets that leave this machine in the clear nowhere: AES-256-GCM (NIST SP 800-38D) under a key that
// whoever has one of the cluster's root keys can open. In the store:
//
//   sealed secret  base64 of: nonce (12 bytes), ciphertext, tag (16 bytes)
//   wrapped key    the same of the 32 bytes of the key, under HKDF-SHA-256 (RFC 5869) of a root's private key
//
// The place of a secret is part of what the tag covers, so that one cannot be put in another's place. Values:
// cheap to copy, immutable; any thread.
#pragma once

#include "crypto/identity.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::net {

class seal_key {
public:
  /// Fresh from the system's random source. Throws identity_error.
  [[nodiscard]] static seal_key make();
  /// From what wrap() made; nothing when it was made for another root or is damaged.
  [[nodiscard]] static std::optional<seal_key> unwrap(std::string_view wrapped, const private_key& root);

  [[nodiscard]] std::string wrap(const private_key& root) const;
  [[nodiscard]] std::string seal(std::string_view secret, std::string_view place) const;
  /// Nothing when it was sealed by another key or for another place, or is damaged.
  [[nodiscard]] std::optional<std::string> open(std::string_view sealed, std::string_view place) const;

private:
  explicit seal_key(secret_bytes bytes) : bytes_(std::move(bytes)) {}
  secret_bytes bytes_;
};

} // namespace holdfast::net
