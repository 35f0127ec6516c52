#include "tools/chaos/cluster/member_disk.hpp"

#include "util/unique_fd.hpp"

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <fcntl.h>
#include <sched.h>
#include <stdexcept>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <thread>

namespace holdfast::chaos {

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

/// Of ext4 and xfs: the file system writes nothing more, not even its journal.
constexpr unsigned long shut_down = _IOR('X', 125, std::uint32_t);
constexpr std::uint32_t without_journal = 2;

template <class Condition>
bool within(std::chrono::seconds time, Condition holds) {
  const auto end = std::chrono::steady_clock::now() + time;
  while (!holds()) {
    if (std::chrono::steady_clock::now() > end)
      return false;
    std::this_thread::sleep_for(1ms);
  }
  return true;
}

} // namespace

void own_mounts() {
  if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    throw std::runtime_error("cannot make a mount namespace");
}

member_disk::member_disk(disk_setup how, fs::path root) : how_(std::move(how)), root_(std::move(root)) {
  fs::create_directories(root_);
  const auto size = std::to_string(how_.mib) + "M";
  if (how_.kind == disk_kind::small) {
    must_run({"mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", root_.string()});
  } else if (how_.kind == disk_kind::image) {
    must_run({"truncate", "-s", size, beside(".img")});
    must_run({"mkfs.ext4", "-q", "-F", beside(".img")});
    mount_image();
  }
}

member_disk::~member_disk() {
  if (how_.kind == disk_kind::plain)
    return;
  std::error_code ignored;
  if (how_.keeps_content)
    fs::copy(root_, beside(".kept"), fs::copy_options::recursive | fs::copy_options::copy_symlinks, ignored);
  ::umount2(root_.c_str(), MNT_DETACH);
  if (how_.keeps_content)
    fs::rename(beside(".kept"), root_, ignored);
}

fs::path member_disk::beside(const char* ending) const {
  return root_.string() + ending;
}

void member_disk::mount_image() {
  if (!how_.program.empty())
    start_program();
  must_run({"mount", "-o", "loop", beside(how_.program.empty() ? ".img" : ".disk"), root_.string()});
}

void member_disk::start_program() {
  const auto image = beside(".img");
  const auto file = beside(".disk");
  must_run({"truncate", "-s", "0", file});
  launch what;
  what.command = {how_.program, "--seed", std::to_string(how_.seed++), image, file};
  what.output = beside(".disk.log");
  program_.start(what);
  const auto served = [&] { return !program_.running() || fs::file_size(file) == fs::file_size(image); };
  if (!within(120s, served) || !program_.running())
    throw std::runtime_error("'" + how_.program + "' does not serve " + file.string() + ": see " +
                             what.output);
}

void member_disk::grow_to(unsigned mib) {
  if (how_.kind != disk_kind::small || how_.mib >= mib)
    return;
  const auto option = "size=" + std::to_string(mib) + "M";
  if (::mount(nullptr, root_.c_str(), nullptr, MS_REMOUNT, option.c_str()) != 0)
    throw std::runtime_error("cannot enlarge the disk at " + root_.string() + ": " + std::strerror(errno));
  how_.mib = mib;
}

void member_disk::cut() {
  if (how_.kind != disk_kind::image) // the call below would stop the file system of the host
    return;
  if (!how_.program.empty())
    return program_.signal(SIGTERM);
  const net::unique_fd root(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct stat disk {};
  struct stat host {};
  if (::fstat(root.get(), &disk) != 0 || ::stat(beside(".img").c_str(), &host) != 0 || disk.st_dev == host.st_dev)
    throw std::runtime_error("cannot cut the disk at " + root_.string() + ": its image is not mounted");
  if (::ioctl(root.get(), shut_down, &without_journal) != 0)
    throw std::runtime_error("cannot cut the disk at " + root_.string() + ": " + std::strerror(errno));
}

void member_disk::restore() {
  if (how_.kind != disk_kind::image)
    return;
  const auto image = beside(".img");
  const auto copy = beside(".cut");
  if (how_.program.empty()) // what the file system still has in memory must not get into it
    must_run({"cp", "--sparse=always", image, copy});
  else if (!within(120s, [this] { return !program_.running(); }) || program_.status() != 0)
    throw std::runtime_error("'" + how_.program + "' did not end with 0 after its power was cut: see " +
                             beside(".disk.log").string());
  must_run({"umount", "-l", root_.string()});
  if (how_.program.empty())
    fs::rename(copy, image);
  mount_image();
}

} // namespace holdfast::chaos
