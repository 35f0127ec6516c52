// Reads what the members have of the files that clients uploaded. Loop thread only; hashing blocks it.
#pragma once

#include "tools/chaos/checks/files.hpp"
#include "tools/chaos/cluster/cluster.hpp"

#include <vector>

namespace holdfast::chaos {

/// True when every member says that it has all files.
[[nodiscard]] asio::awaitable<bool> all_have_files(cluster& on);

/// True when no member has anything of a transfer that was written to for the last time so long ago.
[[nodiscard]] bool have_no_parts(cluster& on, std::chrono::nanoseconds older_than);

/// Lets every member look over its files, and gives them up to `patience` to mend what is wrong and to become equal.
/// Then returns what each one has. Small files take 30 s to leave the log; without `awaits_small_files`, that is not checked.
[[nodiscard]] asio::awaitable<std::vector<member_files>>
read_files(cluster& on, const std::vector<file_operation>& made, milliseconds patience, bool awaits_small_files = true);

} // namespace holdfast::chaos
