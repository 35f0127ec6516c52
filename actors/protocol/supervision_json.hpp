// The supervision tree as the console's stream has it (docs/console.schema.json). Pure.
#pragma once

#include "messages/escalation.hpp"
#include "store/member_health.hpp"

#include <string>

namespace holdfast::protocol {

/// `health` is of the member that has `view`. It supplies names, faulty resources and lost duties.
[[nodiscard]] std::string supervision_json(const msg::supervision_view& view,
                                           const msg::member_health& health);

} // namespace holdfast::protocol
