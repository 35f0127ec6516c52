// How much memory this process may use. Reads /proc and /sys; any thread.
#pragma once

#include <cstdint>
#include <filesystem>

namespace holdfast::daemon {

/// Bytes: the host's memory, or the lowest `memory.max` of the process's cgroup (version 2) and those above it.
/// `root` is where `proc` and `sys` are.
[[nodiscard]] std::uint64_t usable_memory(const std::filesystem::path& root = "/");

} // namespace holdfast::daemon
