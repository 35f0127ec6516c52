// The audit trail of this process. Its lines reach the log at every log level. A thread writes those that have to wait.
// Any thread.
#pragma once

#include "actors/audit/rules.hpp"

namespace holdfast::audit {

/// Until this, nothing is recorded. `writes_per_second` limits category::writes; 0 leaves it out.
/// Call it once, without privileges, before other threads log. The default logger's first sink must be standard error.
/// `lost_lines` counts the lines which that sink has refused.
void start(std::uint32_t writes_per_second, std::uint64_t (*lost_lines)());
[[nodiscard]] bool records_writes();
void record(const entry& what);
[[nodiscard]] std::uint64_t dropped_lines(category group);

/// Records its entry when it is destroyed, so that a write whose task is cancelled appears as unknown.
struct pending_entry {
  explicit pending_entry(entry begun) : what(std::move(begun)) {}
  ~pending_entry() { record(what); }
  pending_entry(const pending_entry&) = delete;
  pending_entry& operator=(const pending_entry&) = delete;

  /// False, and nothing will be recorded, if the transaction has certainly changed nothing.
  bool settle(const msg::write_result& written);

  entry what;
};

} // namespace holdfast::audit
