// Checks that no other user, and no API client, can change what a path leads to.
#pragma once

#include <sys/types.h>

#include <filesystem>

namespace holdfast::cli {

/// Examines every directory and link on the way to a regular file. `owner` is trusted beside root and the caller. Throws failure.
void require_trusted(const std::filesystem::path& file, uid_t owner);
/// The same for an executable file and the interpreters that its first line names.
void require_trusted_program(const std::filesystem::path& file, uid_t owner);

} // namespace holdfast::cli
