// What one transaction does to the replicated state. Pure (WAL-06).
//
// Order inside one transaction: an idempotency key that is known → `repeated`, the first answer, nothing
// changed; a precondition that fails → `conflict` with its position, nothing changed; else every mutation
// takes effect and the revision of what was put is the entry's index. A delete of an object that does not
// exist changes nothing. A delta that does not fit the stored object is a `conflict` after the last precondition.
#pragma once

#include "store/object_view.hpp"
#include "store/store_state.hpp"
#include "store/transaction.hpp"

#include <boost/container/small_vector.hpp>

#include <cstddef>
#include <cstdint>

namespace holdfast::replay {

enum class apply_status : std::uint8_t { applied, conflict, repeated };

struct apply_result {
  apply_status status = apply_status::applied;
  std::size_t failed_precondition = 0; ///< position, when conflict
  msg::stored_answer answer;           ///< the first answer, when repeated
  /// In the order of the mutations; empty unless applied.
  boost::container::small_vector<msg::change, 1> changes;
};

/// Changes all of `state` but its applied index. Any thread that owns `state`.
apply_result apply_transaction(store_state& state, const store_limits& limits, std::uint64_t index,
                               msg::transaction tx);

} // namespace holdfast::replay
