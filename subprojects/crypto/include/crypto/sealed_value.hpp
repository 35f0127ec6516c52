// Values of secure params: NaCl's public-key box (X25519, XSalsa20, Poly1305), by libsodium. On the wire and in
// the store a sealed value is
//
//   {"Key": base64 of the sender's public key, "Nonce": base64 of 24 bytes, "Payload": base64 of the box}
//
// Pure but for random bytes; any thread. Each call costs about 50 us, and the time to read its text.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::net {

/// The three parts in base64.
struct sealed_value {
  std::string key;
  std::string nonce;
  std::string payload;
  /// The JSON object above.
  [[nodiscard]] std::string json() const;
};

/// Seals `text` for the holder of that public key (base64), under a key of its own that is used once. Nothing
/// when it is no such key.
[[nodiscard]] std::optional<sealed_value> seal_value(std::string_view public_key, std::string_view text);

/// The receiver's pair of keys.
class box_keys {
public:
  /// The same secret and name give the same pair; pairs of different names say nothing of each other.
  box_keys(std::string_view secret, std::string_view name);
  ~box_keys();
  box_keys(const box_keys&) = delete;
  box_keys& operator=(const box_keys&) = delete;

  /// Base64.
  [[nodiscard]] std::string public_key() const;
  /// Nothing when it was sealed for another key, or is damaged.
  [[nodiscard]] std::optional<std::string> open(const sealed_value& sealed) const;

private:
  std::array<unsigned char, 32> public_{};
  std::array<unsigned char, 32> private_{};
};

} // namespace holdfast::net
