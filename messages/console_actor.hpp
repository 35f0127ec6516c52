// The interface of the actor `health`.
#pragma once

#include "messages/consensus.hpp"
#include "messages/console.hpp"

#include <caf/all.hpp>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::api_report)

namespace holdfast::msg {

/// The API as the health monitor sees it.
using api_reporter_actor = caf::typed_actor<caf::replies_to<health_atom>::with<api_report>>;

using health_actor = caf::typed_actor<caf::reacts_to<caf::tick_atom>>;

} // namespace holdfast::msg
