// Puts screens on the terminal and reads its keys, with ncursesw. The mouse is left alone, so text can be selected.
// One thread; one display at a time.
#pragma once

#include "tools/console/screens/text.hpp"

#include <optional>

struct screen; // ncurses' SCREEN

namespace holdfast::cli::console {

/// The user's locale has UTF-8.
[[nodiscard]] bool locale_has_utf8();
/// Columns and lines of the terminal that standard output is; nothing when it is none.
[[nodiscard]] std::optional<std::pair<int, int>> terminal_size();

class display {
public:
  /// Throws failure for a terminal that ncurses does not know.
  explicit display(bool colours);
  /// Gives the terminal back as it was.
  ~display();
  display(const display&) = delete;
  display& operator=(const display&) = delete;

  [[nodiscard]] int width() const;
  [[nodiscard]] int height() const;
  void show(const screen& lines);
  /// A byte or a special_key (keys.hpp); nothing when none was pressed. It does not wait.
  [[nodiscard]] std::optional<int> key();

private:
  ::screen* terminal_ = nullptr;
  bool colours_;
  bool ascii_;
};

} // namespace holdfast::cli::console
