// How much memory and how many cores this process may use. Reads /proc and /sys; any thread.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>

namespace holdfast::util {

/// Bytes: the least of the host's or container's memory, a third of the rlimits, and the limits of its cgroup and those above.
/// `root` is where `proc` and `sys` are. `pid` names another process than this one.
[[nodiscard]] std::uint64_t usable_memory(const std::filesystem::path& root = "/", pid_t pid = 0);

/// Those that it may run on, or the lowest `cpu.max` of these cgroups, rounded up; 1 at least.
[[nodiscard]] std::size_t usable_cores(const std::filesystem::path& root = "/");

} // namespace holdfast::util
