// The crash reports of earlier runs, in BASE_ROOT/crashes. The handler writes `pending`. The next start announces it in the log and the
// journal, demangles its names and stores it as NUMBER.txt. No content of that directory can stop a start.
#pragma once

#include "actors/api/system/crash_routes.hpp"

#include <filesystem>
#include <string>
#include <thread>

namespace holdfast::daemon {

[[nodiscard]] std::filesystem::path pending_crash_report(const std::filesystem::path& base_root);

class crash_history {
public:
  /// Blocking. Call it with the instance lock held and the journal open. Raises `daemon_crashed` until a day after the last crash.
  explicit crash_history(const std::filesystem::path& base_root);

  /// The last ten, oldest first.
  [[nodiscard]] const api::crash_reports& reports() const { return reports_; }

private:
  void raise_finding(const std::filesystem::path& folder);

  api::crash_reports reports_;
  std::jthread expiry_; ///< runs only while the finding is raised
};

} // namespace holdfast::daemon
