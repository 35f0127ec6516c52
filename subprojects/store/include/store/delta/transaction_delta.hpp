// Keeps the unchanged parts of large objects out of the log. The active member replaces a put by a delta against the stored
// object, and every member rebuilds the object while it applies the entry. State, digests, events and snapshots are the
// same as without deltas. Pure.
#pragma once

#include "store/store_state.hpp"
#include "store/transaction.hpp"

namespace holdfast::replay {

/// Smaller objects are logged whole.
inline constexpr std::size_t min_delta_object_bytes = 2048;

/// Whether the log of this state may hold deltas: only that of a cluster that has reached their format. A standalone node
/// may get a standby of an earlier release, and a pair needs whole objects to report diverged writes.
[[nodiscard]] bool allows_deltas(const store_state& state);

/// `tx` with deltas where they at least halve an object, or `tx` itself. A delta is made only against the revision that a
/// precondition requires, so it is never applied to another text.
[[nodiscard]] msg::transaction_ptr with_deltas(const msg::transaction_ptr& tx, const store_state& state);

/// The total size of the objects that the deltas of a decoded transaction describe.
[[nodiscard]] std::size_t delta_result_bytes(const msg::transaction& tx);

/// Replaces the deltas by whole objects. False if one does not fit the stored object.
[[nodiscard]] bool expand_deltas(msg::transaction& tx, const store_state& state);

} // namespace holdfast::replay
