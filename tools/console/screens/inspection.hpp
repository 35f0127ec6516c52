// The inside of one actor, for the console and for `holdfast actors`. Pure.
#pragma once

#include "tools/console/screens/view.hpp"

namespace holdfast::cli::console {

/// Of a line `inspection`.
[[nodiscard]] screen inspection_lines(const scene& now, const line& report);
/// Of a line `message`.
[[nodiscard]] text_line message_line(const line& message);

} // namespace holdfast::cli::console
