// Deletions that are too large for one log entry: of a range, or of the keys of a lease.
//
// The entry of the request stores the intent, and leaves head.revision as it was. Further entries append the tombstones,
// and the last one raises head.revision. Reads and watches stop at head.revision, so they see all of it or nothing.
// No other request changes the keyspace meanwhile, and a new active member continues the work.
#pragma once

#include "etcd/versions.hpp"

namespace holdfast::etcd {

/// More keys than this are never deleted in one entry, if the format allows otherwise.
inline constexpr std::size_t direct_deletions = 10'000;

/// Whether deleting `count` keys, whose names have `name_bytes` in all, would make the entry too large.
[[nodiscard]] bool should_defer(const keyspace& keys, std::size_t count, std::size_t name_bytes);
/// `rest.next` is the first of the positions that have been reserved for its tombstones.
void defer_deletion(keyspace& keys, deferred_deletion rest);
/// Call it at the end of each request. Takes head.revision back if the request has deferred a deletion.
void hide_unfinished_revision(keyspace& keys);

[[nodiscard]] bool is_deleting(const keyspace& keys);
/// Adds the next entry's part. False if no deletion was in progress.
bool continue_deletion(keyspace& keys);

} // namespace holdfast::etcd
