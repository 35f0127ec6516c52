// What an etcd client may cost a member. docs/reference/etcd.md lists these. Sizes are in bytes.
// `response` and `buffered` are those of a large host; util/memory_budgets.hpp has the values in force.
#pragma once

#include <cstddef>
#include <cstdint>

namespace holdfast::etcd::limits {

inline constexpr std::size_t kib = 1024;
inline constexpr std::size_t mib = kib * kib;

// As in etcd's default configuration.
inline constexpr std::size_t request = 1536 * kib;
inline constexpr std::size_t grpc_message = 2 * mib;
inline constexpr int txn_operations = 128;
inline constexpr std::int64_t shortest_ttl_s = 2;
inline constexpr std::int64_t longest_ttl_s = 9'000'000'000;

inline constexpr std::size_t json_body = 3 * mib;  ///< holds the largest request in base64
inline constexpr std::size_t response = 512 * mib; ///< it is built in memory
inline constexpr std::size_t lone_response =
    128 * mib;                                    ///< one at a time on a small host, as far as memory is free
inline constexpr std::size_t key_name = 32 * kib; ///< with a lease ID, it is a key of the store
inline constexpr int txn_depth = 32;              ///< transactions are evaluated by recursion
inline constexpr int txn_total = 4096;            ///< operations and compares on all levels

// Of one log entry.
inline constexpr std::size_t entry_mutations = 65'000;
inline constexpr std::size_t entry_bytes = 7 * mib + 512 * kib;
// These three apply only before log format 5, where the expiry of a lease must fit into an entry.
inline constexpr std::size_t short_key_name = 1000;
inline constexpr std::uint64_t lease_keys = 10'000;
inline constexpr std::uint64_t lease_key_names = mib;

inline constexpr std::uint64_t leases = 100'000;
/// Beyond `leases`, so that a user who has leaked them all does not stop the others.
inline constexpr std::uint64_t reserved_leases = 10'000;
inline constexpr std::uint64_t reserved_leases_per_user = 1000;

inline constexpr std::uint32_t streams_per_connection = 1024;
/// After a login. More than a user's budgets allow together, so that a call is refused rather than kept waiting.
inline constexpr std::uint32_t streams_after_login = 65'536;
inline constexpr std::size_t long_calls_per_user = 32'768; ///< on a large host
inline constexpr std::size_t header_bytes = 16 * kib;
inline constexpr std::size_t calls_per_user = 8192;
inline constexpr std::size_t calls = 16'384;
inline constexpr std::size_t anonymous_calls_per_address = 1024;
inline constexpr std::size_t anonymous_calls = 2048;
inline constexpr std::size_t anonymous_request = 16 * kib;
inline constexpr std::size_t watch_request = 96 * kib; ///< holds two keys in base64
inline constexpr std::size_t watch_names =
    2 * kib; ///< a watch counts once more for each such part of its range
inline constexpr std::size_t watches_per_user = 50'000;
inline constexpr std::size_t watches = 100'000;
/// Of large requests in progress, and separately of large responses that have not been sent.
inline constexpr std::size_t buffered_per_user = 128 * mib;
inline constexpr std::size_t buffered = 512 * mib;
/// HTTP/2 frames that carry no request.
inline constexpr std::uint32_t control_frames_per_s = 1000;
inline constexpr std::uint32_t control_frame_burst = 5000;

} // namespace holdfast::etcd::limits
