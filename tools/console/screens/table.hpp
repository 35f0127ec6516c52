// The list that each view has: filtered, sorted, and laid out for any width. Pure.
#pragma once

#include "tools/console/line.hpp"
#include "tools/console/screens/text.hpp"

#include <optional>

namespace holdfast::cli::console {

enum class holds : std::uint8_t {
  number,   ///< stands to the right, and sorts the highest first
  word,     ///< as wide as the longest one, within a limit
  sentence, ///< takes the room that is left; the last column alone
};

struct column {
  const char* title;
  holds what = holds::number;
  int spare = 0; ///< on a narrow screen the column with the highest goes first; 0: it stays
};

struct cell {
  std::string text;
  double order = 0; ///< of a number
  tone look = tone::plain;
};

struct row {
  std::string key;    ///< names it from sample to sample
  std::string member; ///< ConsensusID; empty: the whole cluster's
  line_ptr facts;     ///< may be null
  /// One for each column. A row with fewer lets its last one run to the end of the line.
  std::vector<cell> cells;
};

struct table {
  std::vector<column> columns;
  std::vector<row> rows;
  std::string if_empty;
};

/// How one person looks at a list.
struct list_state {
  std::string chosen; ///< the key of the cursor's row
  std::string filter;
  std::optional<std::size_t> sort; ///< a column; none: the view's own order
  bool reversed = false;
  /// The order of the keys when the cursor last moved through a sorted list. Rows keep those places.
  std::vector<std::string> held;
};

/// Keeps the rows that have the filter's text in a cell, whatever the case, and that are of `member` if one is given.
void arrange(table& list, const list_state& state, const std::string& member);

/// The titles and at most `height` - 1 rows, the chosen one among them. `chosen` may be null.
[[nodiscard]] screen lay_out(const table& list, const row* chosen, int width, int height);

} // namespace holdfast::cli::console
