// How the etcd keyspace is stored (log formats 4 and 5). Records are binary; fields are as in util/wire.hpp.
//
//   prefix            key                      record
//   _etcd_history     position                 varint previous revision, varint previous ordinal, varint create_revision,
//                                              varint mod_revision, varint version (0: a deletion), zigzag lease,
//                                              text name, and the value up to the end
//   _etcd_keys        name                     the newest position, u8 1 if that is a deletion
//   _etcd_leases      lease ID                 varint TTL in seconds, varint keys, varint bytes of their names
//   _etcd_lease_keys  lease ID and name        empty; for a lock, store/lock_origin.hpp as JSON
//   _etcd_state       "head"                   the fields of head_record in order, each a varint
//   _etcd_state       "port/" and ConsensusID  that member's etcd port, in decimal
//   _etcd_state       "deleting/" and position lease ID, text first key, and the range's end; format 5, see deletion.hpp
//
// A position is a revision in 8 bytes and an ordinal in 4, and a lease ID has 8 bytes. Both are big-endian.
#pragma once

#include "store/object_record.hpp"

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::etcd {

inline constexpr std::uint32_t log_format = 4;
/// Adds deferred deletions and names over 1,000 bytes.
inline constexpr std::uint32_t large_work_format = 5;

enum class table : std::uint8_t { history, keys, leases, lease_keys, state };
inline constexpr std::array<std::string_view, 5> table_prefixes{"_etcd_history", "_etcd_keys", "_etcd_leases",
                                                                "_etcd_lease_keys", "_etcd_state"};
inline constexpr std::string_view head_key = "head";
inline constexpr std::string_view port_keys = "port/";
inline constexpr std::string_view deletion_keys = "deleting/";

struct position {
  std::int64_t revision = 0; ///< 0: none
  std::uint32_t ordinal = 0;
  auto operator<=>(const position&) const = default;
};
[[nodiscard]] std::string encode_position(position at);
/// Reads the first 12 bytes.
[[nodiscard]] position decode_position(std::string_view bytes);

/// One version of a key. The views point into `record`.
struct key_version {
  position at{};
  position previous{};
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0; ///< differs from at.revision if the key was imported
  std::int64_t version = 0;
  std::int64_t lease = 0;
  std::string_view name{};
  std::string_view value{};
  msg::object_ref record{};

  [[nodiscard]] bool is_deletion() const { return version == 0; }
  /// What it counts against the quota, which is close to its memory.
  [[nodiscard]] std::uint64_t cost() const { return 2 * name.size() + value.size() + 192; }
};
[[nodiscard]] msg::object_ref encode_version(const key_version& version);
[[nodiscard]] key_version decode_version(position at, msg::object_ref record);

[[nodiscard]] std::string encode_key_entry(const key_version& newest);
[[nodiscard]] inline bool entry_is_deletion(std::string_view entry) {
  return entry.back() != 0;
}

struct lease_record {
  std::int64_t ttl_s = 0;
  std::uint64_t keys = 0;
  std::uint64_t name_bytes = 0;
};
[[nodiscard]] std::string encode_lease(const lease_record& lease);
[[nodiscard]] lease_record decode_lease(std::string_view bytes);
[[nodiscard]] std::string encode_lease_id(std::int64_t id);
[[nodiscard]] std::int64_t decode_lease_id(std::string_view bytes);

/// etcd's clients hold or await the lock NAME with the key NAME/LEASE, in hexadecimal. Empty for any other key.
[[nodiscard]] std::string_view lock_name_of(std::string_view key, std::int64_t lease);

/// What remains of a deletion that takes several log entries.
struct deferred_deletion {
  position next{};        ///< of the next tombstone. Versions from here on are not deleted
  std::int64_t lease = 0; ///< whose keys it deletes; 0: those of the range
  std::string key{};
  std::string range_end{};
};
[[nodiscard]] std::string encode_deletion(const deferred_deletion& deletion);
[[nodiscard]] deferred_deletion decode_deletion(position next, std::string_view bytes);

/// Identifies the events after which acknowledged writes may be missing. See timeline.hpp.
struct timeline {
  std::uint64_t restore = 0; ///< a hash of the mark that a restore leaves
  std::uint64_t cluster = 0; ///< a hash of the cluster's ID; 0: standalone
  std::uint64_t epoch = 0;   ///< of a pair
  bool operator==(const timeline&) const = default;
};

enum class import_state : std::uint8_t { none, running, discarding };

/// Every transaction rewrites it and has its previous version as the only precondition.
struct head_record {
  std::int64_t revision = 1;
  std::int64_t compacted = 0; ///< requests for earlier revisions are refused
  /// History is complete from here on. It follows `compacted` with a delay, in which open watches catch up.
  std::int64_t retained = 0;
  position swept{};             ///< where the removal of superseded versions continues
  std::uint64_t cluster_id = 0; ///< 0: no member has created the keyspace yet
  std::uint64_t term = 0;       ///< raised by each member that takes over writes and leases
  timeline line{};
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
  std::uint64_t bytes = 0;      ///< the cost of all versions
  std::uint64_t live_bytes = 0; ///< that of the current keys
  std::uint64_t quota = 0;
  import_state importing = import_state::none;
  std::int64_t import_id = 0;       ///< of the running or the last finished import
  std::int64_t import_start = 0;    ///< the revision in whose history the running one stores its keys
  std::int64_t import_revision = 0; ///< the highest mod_revision that the running one has stored
  bool operator==(const head_record&) const = default;
};
/// Gives up the history before `revision`, which has been compacted.
inline void retain_from(head_record& head, std::int64_t revision) {
  head.swept = std::min(head.swept, {head.retained, 0}); // the events there were kept
  head.retained = revision;
}
[[nodiscard]] std::string encode_head(const head_record& head);
[[nodiscard]] head_record decode_head(std::string_view bytes);

} // namespace holdfast::etcd
