// Small proofs between members that do not share a link yet, and about what somebody outside has signed:
// Ed25519 signatures (RFC 8032) and the fingerprint of a PEM certificate. Pure; any thread.
#pragma once

#include "crypto/identity.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::net {

/// Throws identity_error.
[[nodiscard]] std::vector<std::uint8_t> sign(const private_key& key, std::string_view text);
/// False for anything that is not a signature of `text` by the certificate's key.
[[nodiscard]] bool signature_holds(const certificate& by, std::string_view text,
                                   const std::vector<std::uint8_t>& signature);

/// The Ed25519 public key of somebody who is no member, but whose signatures are believed. Cheap to copy,
/// immutable.
class public_key {
public:
  /// From PEM (RFC 7468, "PUBLIC KEY"). Throws identity_error, which says what the text is instead and shows
  /// nothing of it.
  [[nodiscard]] static public_key from_pem(std::string_view pem);
  /// From the 32 bytes of the key itself; nothing when there are not so many.
  [[nodiscard]] static std::optional<public_key> from_raw(std::string_view bytes);
  /// False for anything that is not a signature of `text` by this key.
  [[nodiscard]] bool signed_this(std::string_view text, std::string_view signature) const;

private:
  explicit public_key(std::shared_ptr<EVP_PKEY> key) : key_(std::move(key)) {}
  std::shared_ptr<EVP_PKEY> key_;
};

/// The first certificate of a PEM text. Throws identity_error.
[[nodiscard]] certificate read_certificate(const std::string& pem);
/// SHA-256 of the first certificate of a PEM text (its DER), lower-case hex. Throws identity_error.
[[nodiscard]] std::string pem_fingerprint(const std::string& pem);

} // namespace holdfast::net
