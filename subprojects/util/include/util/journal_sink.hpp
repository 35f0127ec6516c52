// Where log lines go that belong in the journal (log_line::journal). Like the logger, there is one in a process.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace holdfast::msg {

struct journal_event {
  std::string event;
  std::string text;
  std::string principal;
  std::uint64_t term = 0;
  std::uint64_t index = 0;
};

/// `sink` is called on the thread that logs, one call at a time; it must not log. Empty: nobody keeps a journal. Any thread.
void set_journal_sink(std::function<void(journal_event)> sink);

} // namespace holdfast::msg
