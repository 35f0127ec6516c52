// The findings of all members as one list. Pure.
#pragma once

#include "tools/console/model.hpp"

namespace holdfast::cli::console {

/// Each once and the gravest first, each cause followed by its consequences. Only these have a `Cause`.
/// `active`: null unless the cluster takes writes.
[[nodiscard]] std::vector<line_ptr> standing_findings(const model& seen, const member* active);

} // namespace holdfast::cli::console
