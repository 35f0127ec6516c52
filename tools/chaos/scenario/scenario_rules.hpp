// Which statements of a scenario can be combined. Internal to the parser.
#pragma once

#include "tools/chaos/scenario/scenario.hpp"

namespace holdfast::chaos {

/// Throws scenario_error.
void check_statements_fit(const scenario& what);

} // namespace holdfast::chaos
