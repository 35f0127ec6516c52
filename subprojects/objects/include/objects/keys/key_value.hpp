// The record of one key, and who may use it. Pure.
#pragma once

#include "crypto/sealed_value.hpp"
#include "objects/model/caller.hpp"
#include "store/key_records.hpp"
#include "store/lock_origin.hpp"

namespace holdfast::api {

struct stored_key_value {
  std::string base64; ///< empty if it is sealed
  std::optional<net::sealed_value> sealed;
  std::uint64_t ttl_ms = 0; ///< 0: it never expires
  bool revoked = false;
  std::string request; ///< digest of the Idempotency-Key that wrote it, so that a retry can find the revision
  msg::lock_origin origin;
};

[[nodiscard]] stored_key_value parse_key_value(std::string_view record);
[[nodiscard]] std::string key_record_of(const stored_key_value& value);

/// The raw bytes, decrypted if necessary. The caller checks `getSecure`. Throws api_error if the secret has changed.
[[nodiscard]] std::string plain_value(const msg::object_view& view, std::string_view key,
                                      const stored_key_value& value);

[[nodiscard]] bool may_use_key(const identity& who, std::string_view action, std::string_view key);
void require_key_permission(const identity& who, std::string_view action, std::string_view key);
void require_key_name(std::string_view key);
[[noreturn]] void refuse_key(unsigned status, std::string_view key, std::string message);

} // namespace holdfast::api
