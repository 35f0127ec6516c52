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
  /// Unix time of an event that a replicated record describes. The journal keeps that time, and takes such an event once.
  std::int64_t recorded_ms = 0;
  std::int64_t age_ms = 0; ///< of any other event
  bool is_history = false; ///< this member did not witness it, so its watchers are not told
};

/// `sink` is called on the thread that logs, one call at a time; it must not log. Empty: nobody keeps a journal. Any thread.
void set_journal_sink(std::function<void(journal_event)> sink);
/// For an event whose log line, if any, was written without log_line::journal. Any thread.
void add_to_journal(journal_event event);

} // namespace holdfast::msg
