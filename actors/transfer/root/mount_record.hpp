// Remembers the mounts that a directory lies on, so that the empty mount point is not mistaken for the directory after an
// unmount. All calls block on the disk. One thread at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::transfer {

/// The device and inode numbers of a directory.
using directory_id = std::pair<std::uint64_t, std::uint64_t>;

/// Follows symbolic links. Nothing: see errno.
[[nodiscard]] std::optional<directory_id> directory_id_of(const std::string& path);

class mount_record {
public:
  /// Records the present mounts at and above `directory`. Does nothing if it does not exist.
  void record(const std::string& directory);
  [[nodiscard]] bool empty() const { return resolved_.empty(); }
  /// Returns a recorded mount point that is not mounted now, or an empty string.
  [[nodiscard]] std::string missing_mount(const std::string& directory) const;

private:
  /// systemd bind-mounts each writable path onto itself, so a bind mount does not replace a device.
  enum class kind : std::uint8_t { none, bind, device };
  [[nodiscard]] static kind kind_at(const std::filesystem::path& path);

  std::filesystem::path resolved_;
  std::vector<std::pair<std::filesystem::path, kind>> mounts_;
  std::optional<directory_id> first_; ///< at the first record()
};

} // namespace holdfast::transfer
