// What a member can give to the replicated data. docs/operate/sizing.md explains the policy. Pure value.
#pragma once

#include <cstdint>
#include <memory>

namespace holdfast::space {

/// In bytes; 0 means unknown, as for members of releases before 0.5.0.
struct capacity {
  std::uint64_t memory = 0; ///< the budget for stored data
  std::uint64_t disk = 0;   ///< the size of `wal/` plus the free space of its file system
  bool operator==(const capacity&) const = default;
};

/// What a member stores at a log index, in bytes of memory. A member that has fallen behind learns it from the others.
struct usage {
  std::uint64_t data = 0;
  std::uint64_t history = 0;
  std::uint64_t index = 0;
  bool operator==(const usage&) const = default;
};

class tracker;
/// Null in a configuration: space is not limited.
using tracker_ptr = std::shared_ptr<tracker>;

} // namespace holdfast::space
