// A log that is only looked at. The log's own recovery decides what of it is good, as on a start, and its repairs go nowhere: a
// backup that is being written, or lies on a disk that cannot be written, reads like any other.
#pragma once

#include <wal/file_system.hpp>

#include <memory>

namespace holdfast::cli {

/// Reads the real files. Every change answers success and is dropped; a file that is created lives in memory. One thread.
[[nodiscard]] std::unique_ptr<wal::file_system> make_seen_files();

} // namespace holdfast::cli
