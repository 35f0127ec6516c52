// What the type of a file system says about its free space (statfs(2)). Any thread.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::util {

/// The magic number of statfs(2); 0 if the path cannot be examined. Blocks.
[[nodiscard]] std::uint64_t file_system_type(const std::string& path);

/// Whether overwriting a block needs free space.
[[nodiscard]] bool copies_on_write(std::uint64_t type);

/// With copy on write, the blocks of deleted files are free only after the next commit. This brings that about. Blocks.
void collect_freed_space(const std::string& directory);

struct volume {
  std::uint64_t device = 0;
  std::uint64_t type = 0;
};
/// Blocks.
[[nodiscard]] volume volume_of(const std::string& path);

/// False only if writing to one surely takes no space from the other. Subvolumes of btrfs, datasets of ZFS and exports of one
/// NFS server each have a device number of their own, and an overlay hides that of its upper directory.
[[nodiscard]] bool may_share_space(volume one, volume other);

} // namespace holdfast::util
