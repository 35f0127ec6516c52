// The policy for memory and disk space: reclaim, warn, then refuse growth. Sizes are in bytes. Pure.
//
// Invariant: data within the limit can be written to a snapshot, sent and loaded again. Memory then holds it twice, and
// the disk holds three snapshots and their logs.
#pragma once

#include "store/space/capacity.hpp"

#include <string_view>

namespace holdfast::space {

inline constexpr std::uint64_t mib = std::uint64_t{1} << 20U;
/// Small enough that sums and multiples do not overflow.
inline constexpr std::uint64_t unlimited = std::uint64_t{1} << 56U;

[[nodiscard]] constexpr std::uint64_t saturating_sub(std::uint64_t from, std::uint64_t amount) {
  return from > amount ? from - amount : 0;
}

/// For a process that may use that much memory.
[[nodiscard]] std::uint64_t default_memory_budget(std::uint64_t usable);
/// The most data with which such a process can still write a snapshot. It leaves nothing for requests.
[[nodiscard]] std::uint64_t memory_ceiling(std::uint64_t usable);
/// The usable memory whose ceiling is that much data.
[[nodiscard]] std::uint64_t memory_needed(std::uint64_t data);
/// The default budget, raised as far as memory allows for `inherited` data that was stored under another limit.
[[nodiscard]] std::uint64_t automatic_budget(std::uint64_t usable, std::uint64_t inherited);
/// The most data that fits.
[[nodiscard]] std::uint64_t data_limit(capacity of);
/// The capacity::disk for that much data.
[[nodiscard]] std::uint64_t disk_needed(std::uint64_t data);
/// How long the log may grow between two snapshots of that size.
[[nodiscard]] std::uint64_t log_allowance(std::uint64_t disk, std::uint64_t snapshot);
/// Compaction begins above this, and writes wait above twice as much.
[[nodiscard]] std::uint64_t history_allowance(std::uint64_t limit, std::uint64_t data);
/// The limit for locks, leases and small updates, which keep running work alive.
[[nodiscard]] constexpr std::uint64_t with_reserve(std::uint64_t limit) {
  return limit + limit / 20;
}

enum class stage : std::uint8_t { enough, reclaim, warn, refuse };
/// `reclaims`: the log or the history is kept shorter than the settings allow.
[[nodiscard]] stage stage_of(std::uint64_t data, std::uint64_t limit, bool reclaims);
[[nodiscard]] std::string_view name_of(stage which);

} // namespace holdfast::space
