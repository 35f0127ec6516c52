// Whether a write fits. The active member decides before it proposes; applying never depends on capacity. Pure.
#pragma once

#include "store/space/members.hpp"
#include "store/store_state.hpp"

namespace holdfast::space {

/// The memory of all that it puts. It needs no lookup, and is also about the size of its log entry.
[[nodiscard]] std::uint64_t gross_size(const msg::transaction& tx);
/// What it adds to the memory of `state`; 0 if it adds nothing.
[[nodiscard]] std::uint64_t net_growth(const msg::transaction& tx, const replay::store_state& state);

/// Why it is refused, for its client; empty if it is admitted. `data` includes writes that are not applied yet.
[[nodiscard]] std::string refusal_of(const msg::transaction& tx, const replay::store_state& state,
                                     std::uint64_t data, const cluster_limit& binding);

} // namespace holdfast::space
