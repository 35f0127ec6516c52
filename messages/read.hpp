// What a reader asks of the store and what it is handed; apart from the actors' interfaces so that pure code
// can name them without CAF.
#pragma once

#include "store/object_view.hpp"

#include <cstdint>
#include <string>

namespace holdfast::msg {

/// linear: a ReadIndex round proves leadership first. local: whatever this node has applied.
enum class consistency : std::uint8_t { linear, local };

/// What a read hands out: a view, or the reason why there is none (no leader, not serving, too old).
struct read_result {
  view_ptr view;
  std::string reason;
  bool replaying = false; ///< the view is older than what this node had before its start: not for clients
  bool diverged = false;  ///< there is no view because this node's state differs from the others'
};

} // namespace holdfast::msg
