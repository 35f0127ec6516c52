// Which statements of a scenario can be combined. Internal to the parser.
#pragma once

#include "tools/chaos/scenario/scenario.hpp"

namespace holdfast::chaos {

/// Judges the last of these words for a daemon. An option is refused if it would defeat the runner, or let the members reach the
/// files or hosts of a real site. Empty if it is allowed.
[[nodiscard]] std::string why_option_is_refused(const std::vector<std::string>& words);

/// Throws scenario_error.
void check_statements_fit(const scenario& what);

} // namespace holdfast::chaos
