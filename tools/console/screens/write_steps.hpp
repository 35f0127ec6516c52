// One write, step by step over all members: what `holdfast trace` prints, and Enter shows in the view of writes. Pure.
#pragma once

#include "tools/console/model.hpp"
#include "tools/console/screens/text.hpp"

namespace holdfast::cli::console {

[[nodiscard]] screen write_steps(const model& seen, std::int64_t index, int width);

/// The slowest of the stream's `request` lines, with a title. Empty if there are none.
[[nodiscard]] screen slow_requests(const model& seen, std::vector<line_ptr> requests, int width);

} // namespace holdfast::cli::console
