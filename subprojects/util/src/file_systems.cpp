#include "util/file_systems.hpp"

#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

namespace holdfast::util {

namespace {

// Not in the headers of every kernel.
constexpr std::uint64_t zfs_magic = 0x2fc12fc1;
constexpr std::uint64_t bcachefs_magic = 0xca451a4e;

} // namespace

std::uint64_t file_system_type(const std::string& path) {
  struct statfs found {};
  return ::statfs(path.c_str(), &found) == 0 ? static_cast<std::uint32_t>(found.f_type) : 0;
}

bool copies_on_write(std::uint64_t type) {
  return type == BTRFS_SUPER_MAGIC || type == zfs_magic || type == bcachefs_magic;
}

void collect_freed_space(const std::string& directory) {
  if (!copies_on_write(file_system_type(directory)))
    return;
  // A write error is still reported to the next sync of the file that it concerns.
  if (const net::unique_fd opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
      opened.valid())
    ::syncfs(opened.get());
}

volume volume_of(const std::string& path) {
  struct stat found {};
  return {::stat(path.c_str(), &found) == 0 ? found.st_dev : 0, file_system_type(path)};
}

bool may_share_space(volume one, volume other) {
  if (one.device == other.device || one.type == OVERLAYFS_SUPER_MAGIC || other.type == OVERLAYFS_SUPER_MAGIC)
    return true;
  const bool owns_its_space =
      one.type == EXT4_SUPER_MAGIC || one.type == XFS_SUPER_MAGIC || one.type == TMPFS_MAGIC;
  return one.type == other.type && !owns_its_space;
}

} // namespace holdfast::util
