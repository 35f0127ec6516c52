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

class tracker;
/// Null in a configuration: space is not limited.
using tracker_ptr = std::shared_ptr<tracker>;

} // namespace holdfast::space
