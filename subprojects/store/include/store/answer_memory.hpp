// The replicated memory of answers given under an Idempotency-Key (C-08). A client that lost the reply
// repeats its write, perhaps against another member after a failover; it gets the first answer and changes
// nothing. The memory is bounded in count, bytes and age. Age is log time, so every member forgets at the
// same entry. Pure.
#pragma once

#include "store/store_state.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>

namespace holdfast::replay {

inline constexpr std::size_t all_answers = std::numeric_limits<std::size_t>::max();

/// Forgets answers that are older than limits.answer_age at state.time, the oldest first, at most `most`. In a log
/// of a newer format it forgets none: one clock that ran ahead for a moment would end them all, and a client that
/// repeats its request would do it twice.
/// Before a key is looked up, forget all of them. At other times the number changes no answer, only the
/// memory and the snapshots.
void expire_answers(store_state& state, const store_limits& limits, std::size_t most = all_answers);

/// Keeps an answer under a key that must not be known, then forgets the oldest ones until the bounds hold.
/// The newest is always kept.
void remember_answer(store_state& state, const store_limits& limits, std::uint64_t index, std::string key,
                     msg::stored_answer answer);

} // namespace holdfast::replay
