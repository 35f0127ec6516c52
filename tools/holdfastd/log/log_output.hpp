// Writes lines to a descriptor, and never waits for its reader (LOG-05). Any thread.
//
// While the reader keeps up, the caller writes the line itself: it is out when write() returns, and SIGKILL loses
// nothing. What the reader does not take waits in a bounded queue, and a thread writes it in order. When the queue is
// full, whole lines are dropped and counted, and one line in their place says how many.
//
// A file has no reader to wait for, so it needs neither queue nor thread. A terminal, and a pipe that cannot be opened
// a second time, cannot be written without the risk of waiting: the thread writes all their lines.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace holdfast::daemon {

class log_output {
public:
  /// Makes the line that stands for so many dropped ones. Called on the output's thread.
  using gap_maker = std::function<std::string(std::uint64_t lines)>;

  /// `fd` is borrowed and stays open while lines wait; its flags, which other processes share, are not changed.
  /// `most_waiting` is in bytes.
  log_output(int fd, std::size_t most_waiting, gap_maker gap_line);
  /// Does not wait. The thread ends once it has written what waits.
  ~log_output();
  log_output(const log_output&) = delete;
  log_output& operator=(const log_output&) = delete;

  /// Starts the thread, unless it runs or none is needed; until then lines only wait. A thread keeps the privileges that
  /// it began with, so call this after dropping them. False: no thread runs.
  bool start();
  /// `line` ends with a line break. Last words may fill the queue to twice its size.
  void write(std::string_view line, bool last_words = false);
  /// Waits until no line waits, as long as the reader takes one within `patience`, and eight times as long at most.
  /// False: some still wait. Safe in a signal handler.
  bool drain(std::chrono::milliseconds patience) const noexcept;
  /// Bypasses the queue and its lock, for a signal handler. False: the reader did not take the line by `deadline`.
  [[nodiscard]] bool write_unlocked(std::string_view line,
                                    std::chrono::steady_clock::time_point deadline) const noexcept;
  /// Lines that were dropped, or that the descriptor refused with an error.
  [[nodiscard]] std::uint64_t lost() const;

private:
  struct state;
  std::shared_ptr<state> state_; ///< shared with the thread, which may hang in a write for ever
};

} // namespace holdfast::daemon
