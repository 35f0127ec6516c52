// The line of `status` that says what uses memory and disk space. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <string>

namespace holdfast::cli {

/// From a member's health report. Empty if it has no such figures.
[[nodiscard]] std::string space_summary(const value& health);

} // namespace holdfast::cli
