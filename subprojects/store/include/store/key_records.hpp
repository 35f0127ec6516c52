// How the keys of /api/v3/kv are stored. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::msg {

/// {"Value": base64} or {"Sealed": a sealed value}, with the optional fields TtlMs, Revoked, Request and Origin.
inline constexpr std::string_view keys_prefix = "_kv";
/// The bytes that each key counts against the quota.
inline constexpr std::string_view key_sizes_prefix = "_kv_size";
/// {"TtlMs", "Revoked"} of each key that has a lifetime. Always written with the key, so both have one revision.
inline constexpr std::string_view key_lifetimes_prefix = "_kv_ttl";
inline constexpr std::string_view sealed_keys_prefix = "_kv_sealed";
/// One record for each deleted key, at the revision of the deletion.
inline constexpr std::string_view key_tombstones_prefix = "_kv_deleted";

/// A lock is the key locks/NAME with a lifetime. Its waiters have keys below locks/NAME/.queue/.
inline constexpr std::string_view lock_keys = "locks/";
inline constexpr std::string_view lock_queue_directory = "/.queue/";

inline constexpr std::string_view key_state_prefix = "_kv_state";
/// Its revision identifies who may renew and expire keys.
inline constexpr std::string_view expiry_owner_key = "owner";
/// The revision up to which tombstones may be missing.
inline constexpr std::string_view compacted_key = "compacted";
/// A random number that a restore writes, because revisions are used again after it.
inline constexpr std::string_view timeline_key = "timeline";
/// Every replacement of a prefix writes it, so that two concurrent ones conflict instead of merging.
inline constexpr std::string_view replacement_key = "replacement";

inline constexpr std::uint32_t keys_format = 3;

/// Why `key` is not a valid name; empty if it is. Every valid name is also a relative path that stays inside its directory.
[[nodiscard]] std::string key_name_defect(std::string_view key);

/// The name from which the encryption keys of a sealed key derive.
[[nodiscard]] std::string sealing_name(std::string_view key);

} // namespace holdfast::msg
