// Finds out what a restart would run: the file under the name that this process was started by. When that is no longer the file
// that runs, it is asked what it is (`--compatibility`; release 0.1.0 knows `--version` alone), on a thread of its own.
// Requirements: VER-05.
#pragma once

#include "messages/installed_program.hpp"

#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <tuple>

namespace holdfast::daemon {

/// What this program is, as one line of JSON: {"Version", "Format", "OldestProtocol", "NewestProtocol"}.
[[nodiscard]] std::string compatibility_text();

class program_watch {
public:
  /// Watches the name that this process was started by.
  program_watch();
  /// `path` is absolute.
  explicit program_watch(std::string path);

  /// Costs one stat(2) and never waits for the other program: until that has answered, the version is empty. Any thread.
  [[nodiscard]] msg::installed_program look();

private:
  /// Device, inode, and the time of the last change in nanoseconds; all zero: there is no such file.
  using file_identity = std::tuple<std::uint64_t, std::uint64_t, std::int64_t>;
  [[nodiscard]] static file_identity identity_of(const std::string& path);

  const std::string path_;
  const file_identity running_ = identity_of("/proc/self/exe");
  std::mutex guard_;
  file_identity asked_;
  bool asking_ = false;
  msg::installed_program answer_; ///< of asked_
  std::jthread asker_;            ///< last, so that it is waited for first
};

} // namespace holdfast::daemon
