// The interface of the actor `health`.
#pragma once

#include "messages/console.hpp"

#include <caf/all.hpp>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::health_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::api_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::health_answer_ptr)

namespace holdfast::msg {

using query_atom = caf::atom_constant<caf::atom("query")>;

/// The API as `health` sees it.
using api_reporter_actor = caf::typed_actor<caf::replies_to<health_atom>::with<api_report>>;

using health_actor = caf::typed_actor<caf::replies_to<query_atom, health_query>::with<health_answer_ptr>,
                                      caf::reacts_to<caf::tick_atom>>;

} // namespace holdfast::msg
