// Joins the marks that the members have of one write: one clock, and for each step the one that it waited for. Pure.
#pragma once

#include "tools/console/line.hpp"

#include <optional>

namespace holdfast::cli::console {

struct write_step {
  std::string node; ///< ConsensusID
  std::string step;
  std::string peer;
  std::int64_t at_us = 0;           ///< since the first step
  std::optional<std::size_t> cause; ///< the step that it waited for, which comes earlier in the list
  std::int64_t took_us = 0;         ///< since that one
  bool awaited = false; ///< the answer waited for it; the times of these add up to that of the write
};

struct write_path {
  std::vector<write_step> steps; ///< by time
  std::int64_t took_us = 0;      ///< from the first step to the answer
  /// Times on different members are right within this; negative: a clock was not measured.
  std::int64_t error_us = 0;
};

/// `marks`: lines of the kind `mark` of one index, in any order. Steps may be missing, and unknown ones are kept.
[[nodiscard]] write_path join_marks(const std::vector<line_ptr>& marks);

} // namespace holdfast::cli::console
