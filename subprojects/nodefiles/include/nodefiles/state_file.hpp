// Small files that must never be half there: written whole to a temporary file in the same directory, synced,
// renamed, and the directory synced (HST-06). Mode 0600 whatever the umask (HST-29). The file system stands
// behind a seam so that tests can stop the world at any step. Blocking; never call it from an actor that owns
// a timer.
#pragma once

#include "wal/file_system.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cluster {

/// What failed: errno's text with the step and the path. Empty: success.
using io_error = std::string;

/// The real file system. Unlike that of the log, it follows symbolic links when it reads.
[[nodiscard]] wal::file_system& real_files();

/// The bytes, at most `limit`; nothing when there is no such file. `error` is set when it exists but cannot
/// be read (or is longer).
[[nodiscard]] std::optional<std::string> read_state_file(wal::file_system& files, const std::string& path,
                                                         std::size_t limit, io_error& error);
/// A missing file is no error.
io_error remove_state_file(wal::file_system& files, const std::string& path);
io_error sync_state_directory(wal::file_system& files, const std::string& path);

/// The protocol above. On an error the old file is still whole under its name.
[[nodiscard]] io_error write_atomically(wal::file_system& files, const std::string& directory,
                                        const std::string& name, std::string_view bytes);

/// Renames a damaged file out of the way, to `<name>.damaged-<n>` with the first free n, and returns that
/// name (C-03: never overwrite what somebody may still want to read). Empty on failure.
[[nodiscard]] std::string keep_aside(wal::file_system& files, const std::string& directory,
                                     const std::string& name, io_error& error);

} // namespace holdfast::cluster
