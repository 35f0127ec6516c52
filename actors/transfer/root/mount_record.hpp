// Remembers the mounts that a directory lies on, so that the empty mount point is not mistaken for the directory after an
// unmount. Calls block on the disk unless they say otherwise. Thread-safe, because a call that a hung disk holds may
// continue at any time.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::transfer {

/// The device and inode numbers of a directory.
using directory_id = std::pair<std::uint64_t, std::uint64_t>;

/// Follows symbolic links. Nothing: see errno.
[[nodiscard]] std::optional<directory_id> directory_id_of(const std::string& path);

/// The device number, as MAJOR:MINOR, of the mount that holds `path` according to `mountinfo`; see proc(5). Empty if none does.
[[nodiscard]] std::string file_system_in(std::istream& mountinfo, const std::filesystem::path& path);

class mount_record {
public:
  mount_record() = default;
  mount_record(const mount_record& other) : recorded_(other.recorded_.load()) {}
  mount_record& operator=(const mount_record& other) {
    if (this != &other)
      recorded_ = other.recorded_.load();
    return *this;
  }

  /// Records the present mounts at and above `directory`. Does nothing if it does not exist.
  void record(const std::string& directory);
  [[nodiscard]] bool empty() const { return recorded_.load()->resolved.empty(); }
  /// Returns a recorded mount point that is not mounted now, or an empty string.
  [[nodiscard]] std::string missing_mount(const std::string& directory) const;
  /// The file system that is now mounted where `directory` was recorded. Reads procfs, which never waits for a disk.
  [[nodiscard]] std::string file_system(const std::string& directory) const;

private:
  /// systemd bind-mounts each writable path onto itself, so a bind mount does not replace a device.
  enum class kind : std::uint8_t { none, bind, device };
  [[nodiscard]] static kind kind_at(const std::filesystem::path& path);

  struct snapshot {
    std::filesystem::path resolved;
    std::vector<std::pair<std::filesystem::path, kind>> mounts;
    std::optional<directory_id> first; ///< at the first record()
  };
  std::atomic<std::shared_ptr<const snapshot>> recorded_ = std::make_shared<const snapshot>();
};

} // namespace holdfast::transfer
