// The logged errors that still apply, so that the health report cannot be better than the log.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

struct persistent_error {
  std::string event;
  std::string reason;
  std::string advice; ///< may be empty
};

/// An error is persistent while it keeps recurring, or from raise() until resolve(). One entry per event. Thread-safe.
class error_table {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void note_occurrence(persistent_error error, time_point now);
  /// False if it was raised with this reason already.
  bool raise(persistent_error error);
  void resolve(std::string_view event);
  [[nodiscard]] std::vector<persistent_error> current(time_point now) const;

private:
  struct entry {
    persistent_error error;
    bool raised = false;
    unsigned occurrences = 0;
    time_point first;
    time_point last;
    time_point expires;
  };

  mutable std::mutex mutex_;
  std::map<std::string, entry, std::less<>> entries_;
};

/// The table that log_line fills.
[[nodiscard]] error_table& logged_errors();

} // namespace holdfast::msg
