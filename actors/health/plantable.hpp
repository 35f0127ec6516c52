// Where holdfastd-unsafe plants its bugs in the findings, which the chaos tool must detect. In holdfastd, this changes nothing.
#pragma once

#include "findings/findings.hpp"

namespace holdfast::node {

/// `members`: the view that they were derived from, with this member first.
[[nodiscard]] std::vector<findings::finding>
reported_findings(std::vector<findings::finding> found,
                  const std::vector<findings::examined_member>& members);

} // namespace holdfast::node
