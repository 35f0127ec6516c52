// Estimates of the memory and disk space that a store takes, in bytes. Pure.
#pragma once

#include "store/space/report.hpp"
#include "store/store_state.hpp"

#include <bit>

namespace holdfast::space {

/// What jemalloc reserves for a request: a multiple of 16, with four size classes for each doubling.
[[nodiscard]] constexpr std::uint64_t allocated(std::uint64_t bytes) {
  const auto step = std::max<std::uint64_t>(std::bit_floor(bytes) / 4, 16);
  return (bytes + step - 1) / step * step;
}

/// A key and its share of a map node.
[[nodiscard]] constexpr std::uint64_t entry_memory(std::size_t key_bytes) {
  return allocated(8 + key_bytes) + 48;
}

[[nodiscard]] constexpr std::uint64_t record_memory(std::size_t key_bytes, std::size_t value_bytes) {
  return entry_memory(key_bytes) + allocated(sizeof(msg::object_record) + value_bytes);
}

/// These two keep the counters of `state` and of the record's table up to date.
void count_record(replay::store_state& state, std::uint64_t& table_memory, std::string_view key,
                  const msg::object_record& added);
void discount_record(replay::store_state& state, std::uint64_t& table_memory, std::string_view key,
                     const msg::object_record& removed);

struct footprint {
  std::uint64_t data = 0;     ///< memory of what users have stored, with its indexes
  std::uint64_t history = 0;  ///< memory of superseded etcd versions, which compaction frees
  std::uint64_t snapshot = 0; ///< at least the size of a snapshot
};

/// `history_share` is the part of the etcd keyspace that is history, from 0 to 1.
[[nodiscard]] footprint footprint_of(const replay::store_state& state, double history_share);
/// By the names that users know, the largest first.
[[nodiscard]] std::vector<consumer> consumers_of(const replay::store_state& state, std::uint64_t history);

} // namespace holdfast::space
