// Directories as operators name them. All functions read the file system.
#pragma once

#include <filesystem>

namespace holdfast::util {

/// Absolute, without a trailing slash, and with "." and ".." resolved as the kernel resolves them. Other symbolic links stay,
/// so that a link is never mistaken for the directory it leads to.
[[nodiscard]] std::filesystem::path directory_path(const std::filesystem::path& given);

/// True if the directory is missing or holds nothing but the lost+found of a new file system.
[[nodiscard]] bool is_unused_directory(const std::filesystem::path& directory);

} // namespace holdfast::util
