// How much memory and how many cores this process may use. Reads /proc and /sys; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>

namespace holdfast::daemon {

/// Bytes: the least of the host's memory, a third of the rlimits, and `memory.max` of its cgroup (version 2) and those above.
/// `root` is where `proc` and `sys` are.
[[nodiscard]] std::uint64_t usable_memory(const std::filesystem::path& root = "/");

/// Those that it may run on, or the lowest `cpu.max` of these cgroups, rounded up; 1 at least.
[[nodiscard]] std::size_t usable_cores(const std::filesystem::path& root = "/");

} // namespace holdfast::daemon
