// What goes into the support archive. Only what is listed here does: no route that answers with objects, contents of files or
// secrets is asked, and of a base root only the journal and the crash reports are copied. A part that cannot be had is named in
// `missing.txt`, with the reason.
// Requirements: C-23.
#pragma once

#include "tools/client/session.hpp"
#include "tools/holdfast/support/support_archive.hpp"

#include <chrono>
#include <string>

namespace holdfast::cli {

/// Asks one member, and begins no question after `deadline`. Empty when it does not answer. `id` is its ConsensusID. Blocks; may
/// run beside others, each with a session of its own.
[[nodiscard]] support_parts facts_of_member(session& member, const std::string& id,
                                            std::chrono::steady_clock::time_point deadline);

/// Of this host and of a base root on it, without a daemon. Changes nothing there.
[[nodiscard]] support_parts facts_of_base_root(const std::string& base_root);

/// Ten lines at most, of what `ha doctor` prints: who answers, and the worst findings. Pure.
[[nodiscard]] std::string support_summary(const value& report);

} // namespace holdfast::cli
