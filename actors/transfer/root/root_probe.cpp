#include "actors/transfer/root/root_probe.hpp"

#include "actors/transfer/blobs/blob_files.hpp"
#include "actors/transfer/root/root_rules.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <fstream>
#include <system_error>

namespace holdfast::transfer {

namespace {

constexpr std::size_t direct_block = 4096;

std::string probe_error(const std::string& path, int code) {
  return is_shortage(code) ? std::string() : path + ": " + std::generic_category().message(code);
}

/// Returns an errno, or 0. The page cache would hide a lost device until the next write.
int read_from_device(int file) {
  if (::fcntl(file, F_SETFL, O_DIRECT) != 0)
    return 0; // not supported by this file system
  alignas(direct_block) std::array<char, direct_block> block{};
  return ::pread(file, block.data(), block.size(), 0) < 0 && is_device_error(errno) ? errno : 0;
}

/// Returns an errno, or 0. The sync of an unchanged inode would not wait for the journal.
int touch_and_sync(int root, const std::string& path) {
  const net::unique_fd folder(::openat(root, path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  const bool done = folder.valid() && ::futimens(folder.get(), nullptr) == 0 && ::fsync(folder.get()) == 0;
  return !done && is_device_error(errno) ? errno : 0;
}

} // namespace

root_probe::root_probe(std::string path, net::unique_fd root, const mount_record& mounts)
    : path_(std::move(path)), root_(std::move(root)), mounts_(mounts) {
  if (struct stat found{}; ::fstat(root_.get(), &found) == 0)
    id_ = {found.st_dev, found.st_ino};
}

std::string root_probe::run(probe_depth depth) const {
  auto trouble = check_path();
  return trouble.empty() ? check_area(depth) : trouble;
}

std::string root_probe::check_path() const {
  const auto found = directory_id_of(path_);
  const int code = errno;
  if (found == id_)
    return {};
  if (const auto mount = mounts_.missing_mount(path_); !mount.empty())
    return mount + " is not mounted";
  return found ? path_ + " was replaced by another directory" : probe_error(path_, code);
}

std::string root_probe::check_area(probe_depth depth) const {
  const auto failed = [&](const std::string& below, int code) {
    const bool expected = code == 0 || (code == ENOENT && depth == probe_depth::unprepared);
    return expected ? std::string() : probe_error(path_ + "/" + below, code);
  };
  for (const auto* name : {"blobs", "young", "in", "tmp"}) {
    const auto folder = area_path(name);
    const int code =
        ::faccessat(root_.get(), folder.c_str(), R_OK | W_OK | X_OK, AT_EACCESS) == 0 ? 0 : errno;
    if (auto trouble = failed(folder, code); !trouble.empty())
      return trouble;
  }
  // unlink() waits for write access to the file system before it looks for the name, so it blocks on a frozen one.
  static_cast<void>(::unlinkat(root_.get(), area_path("never-created").c_str(), 0));
  // ext4 refuses this after a shutdown, and after an error that made it read-only.
  const auto format = area_path("format");
  const net::unique_fd file(::openat(root_.get(), format.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  if (const int code = errno; !file.valid())
    return failed(format, code);
  if (const int code = depth == probe_depth::cached ? 0 : read_from_device(file.get()); code != 0)
    return failed(format, code);
  const auto folder = area_path("tmp");
  return failed(folder, depth == probe_depth::synced ? touch_and_sync(root_.get(), folder) : 0);
}

std::uint64_t completed_requests(std::uint64_t device) {
  std::ifstream counters("/sys/dev/block/" + std::to_string(major(device)) + ":" +
                         std::to_string(minor(device)) + "/stat");
  std::array<std::uint64_t, 5>
      fields{}; // Documentation/block/stat.rst: reads are the first, writes the fifth
  for (auto& field : fields)
    counters >> field;
  return fields.front() + fields.back();
}

} // namespace holdfast::transfer
