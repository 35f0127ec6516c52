// rotation: while this node is active it replaces the cluster's trust roots before they end, or at once when
// an operator asks. Every member answers how trust stands, from what it has applied.
#pragma once

#include "messages/actors.hpp"
#include "store/trust_status.hpp"

#include <caf/all.hpp>

#include <memory>
#include <string>

namespace holdfast::msg {

using trust_status_ptr = std::shared_ptr<const trust_status>;

/// What an operator asks for.
struct rotation_order {
  bool distrust = false; ///< earlier roots are believed no more and go at once
  bool tokens = false;   ///< all API tokens end, those of users and machines too
  std::string principal;
};
using rotation_order_ptr = std::shared_ptr<const rotation_order>;

using rotate_atom = caf::atom_constant<caf::atom("rotate")>;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::trust_status_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::rotation_order_ptr)

namespace holdfast::msg {

using rotation_actor =
    caf::typed_actor<caf::reacts_to<caf::tick_atom>, caf::replies_to<status_atom>::with<trust_status_ptr>,
                     /// Answered when it is done, or after 15 s with how far it is.
                     caf::replies_to<rotate_atom, rotation_order_ptr>::with<trust_status_ptr>>;

} // namespace holdfast::msg
