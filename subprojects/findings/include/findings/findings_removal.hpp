// A part of examine(). Internal to this folder; pure.
#pragma once

#include "findings/findings.hpp"

namespace holdfast::findings {

/// One finding for each node that reports its own removal. Takes these nodes out of `members`, and also the others if
/// none of them responded, because no other rule applies to a former cluster.
[[nodiscard]] std::vector<finding> take_removed(std::vector<examined_member>& members);

} // namespace holdfast::findings
