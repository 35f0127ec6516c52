// SHA-256 (FIPS 180-4), HMAC-SHA-256 (RFC 2104) and the comparison that secrets need, by OpenSSL. Whatever
// makes a digest throws std::runtime_error when OpenSSL fails. Any thread; an hmac_key: one at a time.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace holdfast::net {

using sha256_digest = std::array<std::uint8_t, 32>;

[[nodiscard]] sha256_digest sha256(std::string_view text);
/// The digest of what comes piece by piece. Movable.
class running_sha256 {
public:
  running_sha256();
  running_sha256(running_sha256&&) noexcept;
  running_sha256& operator=(running_sha256&&) noexcept;
  ~running_sha256();
  void add(std::string_view piece);
  /// Of all that was added so far; more may be added afterwards.
  [[nodiscard]] sha256_digest digest() const;

private:
  struct state;
  std::unique_ptr<state> state_;
};

/// 64 lower-case digits.
[[nodiscard]] std::string sha256_hex(std::string_view text);
[[nodiscard]] std::string sha256_hex(std::span<const std::uint8_t> bytes);

[[nodiscard]] sha256_digest hmac_sha256(std::string_view key, std::string_view text);
/// 64 lower-case digits.
[[nodiscard]] std::string hmac_sha256_hex(std::string_view key, std::string_view text);

/// The key of an HMAC-SHA-256, made ready once and used many times. Movable.
class hmac_key {
public:
  explicit hmac_key(std::string_view key);
  hmac_key(hmac_key&&) noexcept;
  hmac_key& operator=(hmac_key&&) noexcept;
  ~hmac_key();
  [[nodiscard]] sha256_digest sign(std::string_view text);

private:
  struct state;
  std::unique_ptr<state> state_;
};

/// Its 32 bytes; valid as long as `digest`.
[[nodiscard]] std::string_view as_text(const sha256_digest& digest);

/// In a time that does not depend on where the two differ.
[[nodiscard]] bool same_secret(std::string_view left, std::string_view right);

} // namespace holdfast::net
