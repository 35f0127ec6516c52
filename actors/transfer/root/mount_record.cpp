#include "actors/transfer/root/mount_record.hpp"

#include <fcntl.h>
#include <sys/stat.h>

namespace holdfast::transfer {

std::optional<directory_id> directory_id_of(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0)
    return std::nullopt;
  return directory_id{found.st_dev, found.st_ino};
}

mount_record::kind mount_record::kind_at(const std::filesystem::path& path) {
  struct statx own {};
  struct statx parent {};
  if (::statx(AT_FDCWD, path.c_str(), 0, 0, &own) != 0 ||
      ::statx(AT_FDCWD, path.parent_path().c_str(), 0, 0, &parent) != 0)
    return kind::none;
  const bool other_device =
      own.stx_dev_major != parent.stx_dev_major || own.stx_dev_minor != parent.stx_dev_minor;
  // A btrfs subvolume has a device number of its own but is no mount. Linux reports the difference since 5.8.
  if ((own.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) == 0)
    return other_device ? kind::device : kind::none;
  if ((own.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0)
    return kind::none;
  return other_device ? kind::device : kind::bind;
}

void mount_record::record(const std::string& directory) {
  std::error_code error;
  auto resolved = std::filesystem::canonical(directory, error);
  if (error)
    return;
  resolved_ = std::move(resolved);
  if (!first_)
    first_ = directory_id_of(directory);
  mounts_.clear();
  for (auto path = resolved_; path.has_relative_path(); path = path.parent_path()) {
    if (const auto found = kind_at(path); found != kind::none)
      mounts_.emplace_back(path, found);
  }
}

std::string mount_record::missing_mount(const std::string& directory) const {
  // The operator may have removed a mount that covered the original directory, or pointed a symbolic link elsewhere.
  if (mounts_.empty() || (first_ && directory_id_of(directory) == first_))
    return {};
  std::error_code error;
  const auto resolved = std::filesystem::weakly_canonical(directory, error);
  if (error || (resolved != resolved_ && std::filesystem::exists(resolved, error)))
    return {};
  for (const auto& [path, recorded] : mounts_) {
    if (kind_at(path) < recorded)
      return path.string();
  }
  return {};
}

} // namespace holdfast::transfer
