// raft/drain.json: the end of this member's drain, so that the drain outlasts a restart. Blocking.
#pragma once

#include "nodefiles/state_file.hpp"

#include <chrono>
#include <cstdint>

namespace holdfast::cluster {

inline constexpr std::chrono::seconds longest_drain = std::chrono::hours(24);

/// Durable once it returns an empty error. A zero `span` ends the drain. `now_ms`: since the Unix epoch.
[[nodiscard]] io_error save_drain(wal::file_system& files, const std::string& base_root,
                                  std::chrono::milliseconds span, std::int64_t now_ms);

/// What remains of the saved drain. If the clock was set back, that is at most the span that was saved, counted from now.
/// `error` is set if the file is unusable, which ends the drain, or could not be updated.
[[nodiscard]] std::chrono::milliseconds resume_drain(wal::file_system& files, const std::string& base_root,
                                                     std::int64_t now_ms, io_error& error);

} // namespace holdfast::cluster
