// Names proposals, so that later ones can depend on them. Any thread.
#pragma once

#include "store/transaction.hpp"

#include <atomic>

namespace holdfast::msg {

/// Unique in the process, because consensus outlives the actors that propose.
[[nodiscard]] inline proposal_id fresh_proposal_id() {
  static std::atomic<proposal_id> last{0};
  return ++last;
}

} // namespace holdfast::msg
