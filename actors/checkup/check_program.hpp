// One run of the operator's --health-check: without a shell, arguments, input or the daemon's environment, in a process group of
// its own. Its output is dropped. No call waits for the program but the destructor, which kills it first. One thread.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <optional>
#include <string>

namespace holdfast::checkup {

class check_program {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Starts the program at that full path. It may run until `deadline`.
  check_program(const std::string& path, time_point deadline);
  ~check_program();
  check_program(const check_program&) = delete;
  check_program& operator=(const check_program&) = delete;

  /// Nothing while it runs. Then an empty string if it ended with 0, else how it failed, as the end of a sentence.
  [[nodiscard]] std::optional<std::string> outcome(time_point now);

private:
  pid_t pid_ = -1;
  time_point deadline_;
  std::string failure_;
};

} // namespace holdfast::checkup
