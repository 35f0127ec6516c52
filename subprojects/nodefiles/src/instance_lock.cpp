#include "nodefiles/instance_lock.hpp"

#include "crypto/random.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "util/uuid.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <sstream>
#include <system_error>

namespace holdfast::cluster {

namespace {

std::string reason() {
  return std::generic_category().message(errno);
}

struct lock_content {
  std::string instance;
  std::string mark;
  std::string inode; ///< as version 0.1.0 wrote it
  std::string pid;
};

/// Empty: `errno` says why.
std::string mark_of(int fd) {
  struct statx facts {};
  if (::statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &facts) != 0)
    return {};
  const auto inode = std::to_string(facts.stx_ino) + ":";
  if ((facts.stx_mask & STATX_BTIME) != 0)
    return inode + std::to_string(facts.stx_btime.tv_sec) + "." + std::to_string(facts.stx_btime.tv_nsec);
  struct statfs system {};
  if (::fstatfs(fd, &system) != 0)
    return {};
  std::array<std::uint32_t, 2> id{};
  static_assert(sizeof id == sizeof system.f_fsid);
  std::memcpy(id.data(), &system.f_fsid, sizeof id);
  return inode + "fs-" + std::to_string(id[0]) + "-" + std::to_string(id[1]);
}

bool is_copy(const lock_content& before, const std::string& mark) {
  if (!before.mark.empty())
    return before.mark != mark;
  const auto inode = mark.substr(0, mark.find(':'));
  return !before.inode.empty() && before.inode.substr(before.inode.find(':') + 1) != inode;
}

lock_content read_content(int fd) {
  std::array<char, 512> block{};
  const auto count = ::pread(fd, block.data(), block.size(), 0);
  lock_content out;
  if (count <= 0)
    return out;
  std::istringstream lines(std::string(block.data(), static_cast<std::size_t>(count)));
  std::string key;
  std::string value;
  while (lines >> key >> value) {
    if (key == "instance" && msg::is_uuid(value))
      out.instance = value;
    else if (key == "file")
      out.mark = value;
    else if (key == "inode")
      out.inode = value;
    else if (key == "pid")
      out.pid = value;
  }
  return out;
}

} // namespace

instance_lock::instance_lock(instance_lock&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)), path_(std::move(other.path_)),
      mark_(std::move(other.mark_)), instance_id_(std::move(other.instance_id_)), copied_(other.copied_) {}

instance_lock& instance_lock::operator=(instance_lock&& other) noexcept {
  std::swap(descriptor_, other.descriptor_);
  std::swap(path_, other.path_);
  std::swap(mark_, other.mark_);
  std::swap(instance_id_, other.instance_id_);
  std::swap(copied_, other.copied_);
  return *this;
}

instance_lock::~instance_lock() {
  if (descriptor_ >= 0)
    ::close(descriptor_);
}

instance_lock instance_lock::take(const std::string& base_root, std::string& error) {
  instance_lock out;
  const auto path = base_root + "/instance.lock";
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) {
    error = "cannot open " + path + ": " + reason();
    return {};
  }
  out.descriptor_ = fd;
  if (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    const int code = errno;
    const auto holder = read_content(fd);
    if (code == EWOULDBLOCK)
      error = base_root + " is in use by another process" +
              (holder.pid.empty() ? std::string() : " (pid " + holder.pid + ")") +
              ": two processes must never share one base root";
    else
      error = "cannot lock " + path + ": " + std::generic_category().message(code) +
              " (the base root must be on storage with working locks, not shared between servers)";
    return {};
  }
  out.path_ = path;
  out.mark_ = mark_of(fd);
  if (out.mark_.empty()) {
    error = "cannot stat " + path + ": " + reason();
    return {};
  }
  const auto before = read_content(fd);
  out.instance_id_ = before.instance.empty() ? net::random_uuid() : before.instance;
  out.copied_ = is_copy(before, out.mark_);
  if (!out.copied_)
    error = out.settle();
  if (!error.empty())
    return {};
  return out;
}

std::string instance_lock::settle() {
  const auto text =
      "instance " + instance_id_ + "\nfile " + mark_ + "\npid " + std::to_string(::getpid()) + "\n";
  if (::ftruncate(descriptor_, 0) != 0 ||
      ::pwrite(descriptor_, text.data(), text.size(), 0) != static_cast<ssize_t>(text.size()))
    return "cannot write " + path_ + ": " + reason();
  return {};
}

} // namespace holdfast::cluster
