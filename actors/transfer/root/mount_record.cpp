#include "actors/transfer/root/mount_record.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <fstream>
#include <sstream>
#include <string_view>

namespace holdfast::transfer {

namespace {

/// As the kernel writes a path in mountinfo, with a slash at the end.
std::string escaped_directory(const std::filesystem::path& path) {
  std::string out;
  for (const char letter : (path / "").string()) {
    if (std::string_view(" \t\n\\").find(letter) == std::string_view::npos)
      out += letter;
    else
      out += {'\\', static_cast<char>('0' + letter / 64), static_cast<char>('0' + letter / 8 % 8),
              static_cast<char>('0' + letter % 8)};
  }
  return out;
}

} // namespace

std::string file_system_in(std::istream& mountinfo, const std::filesystem::path& path) {
  const auto wanted = escaped_directory(path);
  std::string out;
  std::size_t longest = 0;
  for (std::string line; std::getline(mountinfo, line);) {
    std::string unused;
    std::string device;
    std::string point;
    if (!(std::istringstream(line) >> unused >> unused >> device >> unused >> point))
      continue;
    if (point != "/")
      point += '/';
    if (wanted.starts_with(point) && point.size() >= longest) { // a later mount covers an earlier one
      longest = point.size();
      out = device;
    }
  }
  return out;
}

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
  snapshot found{std::filesystem::canonical(directory, error), {}, recorded_.load()->first};
  if (error)
    return;
  if (!found.first)
    found.first = directory_id_of(directory);
  for (auto path = found.resolved; path.has_relative_path(); path = path.parent_path()) {
    if (const auto mounted = kind_at(path); mounted != kind::none)
      found.mounts.emplace_back(path, mounted);
  }
  recorded_ = std::make_shared<const snapshot>(std::move(found));
}

std::string mount_record::missing_mount(const std::string& directory) const {
  const auto known = recorded_.load();
  // The operator may have removed a mount that covered the original directory, or pointed a symbolic link elsewhere.
  if (known->mounts.empty() || (known->first && directory_id_of(directory) == known->first))
    return {};
  std::error_code error;
  const auto resolved = std::filesystem::weakly_canonical(directory, error);
  if (error || (resolved != known->resolved && std::filesystem::exists(resolved, error)))
    return {};
  for (const auto& [path, recorded] : known->mounts) {
    if (kind_at(path) < recorded)
      return path.string();
  }
  return {};
}

std::string mount_record::file_system(const std::string& directory) const {
  const auto known = recorded_.load();
  std::ifstream mountinfo("/proc/self/mountinfo");
  return file_system_in(mountinfo,
                        known->resolved.empty() ? std::filesystem::path(directory) : known->resolved);
}

} // namespace holdfast::transfer
