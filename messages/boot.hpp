// The interface of the actor `boot`.
#pragma once

#include "messages/actors.hpp"

namespace holdfast::msg {

/// It follows the change feed. Its requests come from its listener.
using boot_actor = caf::typed_actor<caf::reacts_to<changes_atom, changes_ptr>>;

} // namespace holdfast::msg
