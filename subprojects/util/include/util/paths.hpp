// Directories as operators name them. All functions read the file system.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace holdfast::util {

/// Absolute, without a trailing slash, and with "." and ".." resolved as the kernel resolves them. Other symbolic links stay,
/// so that a link is never mistaken for the directory it leads to.
[[nodiscard]] std::filesystem::path directory_path(const std::filesystem::path& given);

/// Empty for a local path. Otherwise explains that it is a URL, or has the form REMOTE:PATH of rclone, rsync and scp. As in those
/// tools, that is a colon before the first slash, except between digits, as in daily.12:30, and in a name that exists.
/// A URL is always refused.
[[nodiscard]] std::string remote_path_error(std::string_view path);

/// True if the directory is missing or holds nothing but the lost+found of a new file system.
[[nodiscard]] bool is_unused_directory(const std::filesystem::path& directory);

} // namespace holdfast::util
