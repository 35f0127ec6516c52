// Checks whether the open file root still works. It changes no file. Blocks; thread-safe.
#pragma once

#include "actors/transfer/root/mount_record.hpp"
#include "util/unique_fd.hpp"

#include <cstdint>
#include <string>

namespace holdfast::transfer {

enum class probe_depth : std::uint8_t {
  unprepared, ///< .holdfast need not exist yet
  cached,     ///< the kernel can respond from memory
  device,     ///< also reads one block from the device
  synced,     ///< also updates and syncs the time of a directory, which waits for the file system's journal
};

class root_probe {
public:
  /// `root` is the open directory at `path`, and `mounts` are those that it lies on.
  root_probe(std::string path, net::unique_fd root, const mount_record& mounts);

  /// Returns why the root cannot be used, or an empty string.
  [[nodiscard]] std::string run(probe_depth depth) const;
  [[nodiscard]] std::uint64_t device() const { return id_.first; }

private:
  [[nodiscard]] std::string check_path() const;
  [[nodiscard]] std::string check_area(probe_depth depth) const;

  std::string path_;
  net::unique_fd root_;
  mount_record mounts_;
  directory_id id_;
};

/// Requests that this block device has completed; 0 for other file systems. Reads sysfs, which never waits for the device.
[[nodiscard]] std::uint64_t completed_requests(std::uint64_t device);

} // namespace holdfast::transfer
