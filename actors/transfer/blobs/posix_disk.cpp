#include "actors/transfer/blobs/file_disk.hpp"

#include "util/unique_fd.hpp"
#include "wal/posix_files.hpp"

#include <linux/openat2.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <stdexcept>
#include <string_view>
#include <system_error>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef HOLDFAST_UNSAFE_FAULTS
#include "util/unsafe_fault.hpp"
#endif

namespace holdfast::transfer {

namespace {

constexpr std::int64_t ns_per_second = 1'000'000'000;

wal::error disk_failure(const char* operation, const std::string& path, int code) {
  auto out = wal::system_failure(operation, path, code);
  if (code == ENOTDIR)
    out.kind = wal::error_kind::not_found;
  else if (code == ELOOP || code == EXDEV) // a link on the way, or a way out
    out.kind = wal::error_kind::invalid;
  return out;
}

wal::status disk_status(int answer, const char* operation, const std::string& path) {
  return answer < 0 ? wal::status(disk_failure(operation, path, errno)) : wal::status();
}

bool is_sync_skipped() {
#ifdef HOLDFAST_UNSAFE_FAULTS
  return msg::unsafe_fault("skip-file-sync");
#else
  return false;
#endif
}

int open_without_links(int root, const std::string& path, int flags, unsigned mode) {
  open_how how{};
  how.flags = static_cast<std::uint64_t>(flags | O_CLOEXEC | O_NOFOLLOW);
  how.mode = mode;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS;
  const char* name = path.empty() ? "." : path.c_str();
  for (int tries = 0;; ++tries) {
    const auto fd = ::syscall(SYS_openat2, root, name, &how, sizeof how);
    // EAGAIN: something was renamed on the way while the kernel looked.
    if (fd >= 0 || (errno != EINTR && (errno != EAGAIN || tries >= 100)))
      return static_cast<int>(fd);
  }
}

/// Opens below `root`. Below 0: see errno.
int open_beneath(int root, const std::string& path, int flags, unsigned mode = 0) {
  const auto top = path.substr(0, path.find('/'));
  if (top != "files" && top != "isos")
    return open_without_links(root, path, flags, mode);
  if (top != path) {
    const int fd = open_without_links(root, path, flags, mode);
    if (fd >= 0 || (errno != ELOOP && errno != ENOTDIR))
      return fd;
  }
  // The operator may have linked this folder to another disk.
  const net::unique_fd folder(::openat(root, top.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!folder.valid())
    return top == path && (errno == ENOTDIR || (flags & O_CREAT) != 0)
               ? open_without_links(root, path, flags, mode)
               : -1;
  return open_without_links(folder.get(), path.substr(std::min(path.size(), top.size() + 1)), flags, mode);
}

class disk_file final : public wal::posix_file {
public:
  using posix_file::posix_file;

  wal::status write_out(std::uint64_t offset, std::uint64_t length) override {
    auto done =
        ::sync_file_range(fd_, static_cast<off_t>(offset), static_cast<off_t>(length), SYNC_FILE_RANGE_WRITE);
    if (done == 0 && begun_length_ > 0)
      done =
          ::sync_file_range(fd_, static_cast<off_t>(begun_offset_), static_cast<off_t>(begun_length_),
                            SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
    begun_offset_ = offset;
    begun_length_ = length;
    // Some file systems know no such call; EINTR leaves the rest to the next sync, which tells of any loss.
    const bool fine = done == 0 || errno == ENOSYS || errno == EINVAL || errno == EINTR;
    return fine ? wal::status() : wal::status(disk_failure("sync_file_range", path_, errno));
  }

  wal::status sync() override {
    return is_sync_skipped() ? wal::status() : disk_status(::fdatasync(fd_), "fdatasync", path_);
  }

private:
  std::uint64_t begun_offset_ = 0; ///< what the last write_out() began
  std::uint64_t begun_length_ = 0;
};

disk_entry entry_of(std::string name, const struct stat& st, dev_t root_device) {
  disk_entry out;
  out.name = std::move(name);
  out.what = S_ISREG(st.st_mode)   ? disk_entry::kind::file
             : S_ISDIR(st.st_mode) ? disk_entry::kind::directory
                                   : disk_entry::kind::other;
  out.inode = static_cast<std::uint64_t>(st.st_ino) ^ (std::uint64_t{st.st_dev ^ root_device} << 40U);
  out.size = static_cast<std::uint64_t>(st.st_size);
  out.links = static_cast<std::uint64_t>(st.st_nlink);
  out.mtime_ns = std::int64_t{st.st_mtim.tv_sec} * ns_per_second + st.st_mtim.tv_nsec;
  out.owner = st.st_uid;
  const mode_t needed = S_ISDIR(st.st_mode) ? 0555 : 0444;
  out.readable = (st.st_mode & needed) == needed;
  return out;
}

wal::result<std::string> last_name_of(const std::string& path) {
  const auto slash = path.rfind('/');
  auto name = slash == std::string::npos ? path : path.substr(slash + 1);
  if (name.empty() || name == "." || name == "..")
    return wal::invalid("no such name: " + path);
  return name;
}

/// A path as the calls take it that change a directory: the directory, open, and the last component.
struct disk_place {
  net::unique_fd directory;
  std::string name;
};

class posix_disk final : public file_disk {
public:
  explicit posix_disk(net::unique_fd root) : root_(std::move(root)) {
    if (struct stat st{}; ::fstat(root_.get(), &st) == 0)
      device_ = st.st_dev;
  }

  wal::result<std::unique_ptr<wal::file>> open(const std::string& path, wal::open_mode mode) override {
    const int flags = mode == wal::open_mode::read         ? O_RDONLY | O_NONBLOCK // a pipe blocks nobody
                      : mode == wal::open_mode::read_write ? O_RDWR | O_NONBLOCK
                                                           : O_RDWR | O_CREAT | O_TRUNC;
    net::unique_fd fd(open_beneath(root_.get(), path, flags, mode == wal::open_mode::create ? 0600 : 0));
    if (!fd.valid())
      return disk_failure("open", path, errno);
    return std::unique_ptr<wal::file>(std::make_unique<disk_file>(fd.release(), path));
  }

  wal::status rename(const std::string& from, const std::string& to) override {
    const auto source = place_of(from);
    const auto target = place_of(to);
    if (!source || !target)
      return source ? target.failure() : source.failure();
    return disk_status(::renameat(source->directory.get(), source->name.c_str(), target->directory.get(),
                                  target->name.c_str()),
                       "rename", from);
  }

  wal::status link(const std::string& from, const std::string& to) override {
    const auto source = place_of(from);
    const auto target = place_of(to);
    if (!source || !target)
      return source ? target.failure() : source.failure();
    if (::linkat(source->directory.get(), source->name.c_str(), target->directory.get(), target->name.c_str(),
                 0) == 0)
      return {};
    auto why = disk_failure("link", from, errno);
    if (why.system_error == EPERM || why.system_error == EMLINK || why.system_error == EOPNOTSUPP)
      why.kind = wal::error_kind::invalid;
    return why;
  }

  wal::status unlink(const std::string& path) override { return remove(path, 0); }
  wal::status remove_directory(const std::string& path) override { return remove(path, AT_REMOVEDIR); }

  wal::status ensure_directory(const std::string& path, unsigned mode) override {
    const auto place = place_of(path);
    if (!place)
      return place.failure();
    if (::mkdirat(place->directory.get(), place->name.c_str(), mode) == 0)
      return set_mode(path, mode); // whatever the umask
    if (errno != EEXIST)
      return disk_failure("mkdir", path, errno);
    const auto there = look(path);
    if (there && there->what != disk_entry::kind::directory)
      return wal::invalid("mkdir " + path + ": something else has this name");
    return there ? wal::status() : wal::status(there.failure());
  }

  wal::status sync_directory(const std::string& path) override {
    const net::unique_fd fd(open_beneath(root_.get(), path, O_RDONLY | O_DIRECTORY));
    if (!fd.valid())
      return disk_failure("open directory", path, errno);
    return is_sync_skipped() ? wal::status() : disk_status(::fsync(fd.get()), "fsync", path);
  }

  wal::status sync_all() override {
    return is_sync_skipped() ? wal::status() : disk_status(::syncfs(root_.get()), "syncfs", ".");
  }

  wal::result<std::vector<disk_entry>> entries(const std::string& path) override {
    const int fd = open_beneath(root_.get(), path, O_RDONLY | O_DIRECTORY);
    if (fd < 0)
      return disk_failure("list", path, errno);
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::fdopendir(fd), ::closedir);
    if (!directory) {
      const auto why = disk_failure("list", path, errno);
      ::close(fd);
      return why;
    }
    std::vector<disk_entry> out;
    errno = 0;
    while (const auto* one = ::readdir(directory.get())) {
      const std::string_view name(one->d_name);
      struct stat st {};
      if (name != "." && name != ".." && ::fstatat(fd, one->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0)
        out.push_back(entry_of(std::string(name), st, device_)); // what went meanwhile is left out
      errno = 0;
    }
    if (errno != 0)
      return disk_failure("list", path, errno);
    std::sort(out.begin(), out.end(),
              [](const disk_entry& a, const disk_entry& b) { return a.name < b.name; });
    return out;
  }

  wal::result<disk_entry> look(const std::string& path) override {
    auto name = last_name_of(path);
    if (!name)
      return name.failure();
    // One call tells that nothing is there, as with each new file. A symbolic link at the end is opened as itself.
    const net::unique_fd fd(open_beneath(root_.get(), path, O_PATH));
    struct stat st {};
    if (!fd.valid() || ::fstat(fd.get(), &st) < 0)
      return disk_failure("stat", path, errno);
    return entry_of(std::move(*name), st, device_);
  }

  wal::status set_mode(const std::string& path, unsigned mode) override {
    // By a descriptor: fchmodat() follows links.
    const net::unique_fd fd(open_beneath(root_.get(), path, O_RDONLY | O_NONBLOCK));
    if (!fd.valid())
      return disk_failure("chmod", path, errno);
    return disk_status(::fchmod(fd.get(), mode), "chmod", path);
  }

  wal::status set_time(const std::string& path, std::int64_t mtime_ns) override {
    const auto place = place_of(path);
    if (!place)
      return place.failure();
    timespec times[2]{};
    times[0].tv_nsec = UTIME_OMIT;
    times[1].tv_sec = static_cast<time_t>(mtime_ns / ns_per_second);
    times[1].tv_nsec = static_cast<long>(mtime_ns % ns_per_second);
    return disk_status(::utimensat(place->directory.get(), place->name.c_str(), times, AT_SYMLINK_NOFOLLOW),
                       "utimens", path);
  }

  wal::result<bool> cut_unused(const std::string& path, std::uint64_t size) override {
    const net::unique_fd fd(open_beneath(root_.get(), path, O_RDWR | O_NONBLOCK));
    if (!fd.valid())
      return disk_failure("open", path, errno);
    struct stat st {};
    if (::fstat(fd.get(), &st) < 0)
      return disk_failure("stat", path, errno);
    // The kernel tells whoever holds a lease that somebody opens the file. Its own signal for that, SIGIO, would end the
    // process; SIGURG is ignored.
    if (st.st_nlink != 1 || !S_ISREG(st.st_mode) || ::fcntl(fd.get(), F_SETSIG, SIGURG) < 0 ||
        ::fcntl(fd.get(), F_SETLEASE, F_WRLCK) < 0)
      return false;
    const int answer = ::ftruncate(fd.get(), static_cast<off_t>(size));
    const int code = errno;
    (void)::fcntl(fd.get(), F_SETLEASE, F_UNLCK);
    if (answer < 0)
      return disk_failure("truncate", path, code);
    return true;
  }

  wal::result<disk_room> room() override {
    struct statfs st {};
    struct stat root {};
    if (::fstatfs(root_.get(), &st) < 0 || ::fstat(root_.get(), &root) < 0)
      return disk_failure("statfs", ".", errno);
    const auto block = static_cast<std::uint64_t>(st.f_frsize);
    return disk_room{st.f_bavail * block, st.f_blocks * block, st.f_ffree, st.f_files, 0, root.st_dev,
                     static_cast<std::uint32_t>(st.f_type)};
  }

  void drop_cached(const std::string& path, std::uint64_t offset, std::uint64_t length) override {
    const net::unique_fd fd(open_beneath(root_.get(), path, O_RDONLY | O_NONBLOCK));
    if (fd.valid())
      (void)::posix_fadvise(fd.get(), static_cast<off_t>(offset), static_cast<off_t>(length),
                            POSIX_FADV_DONTNEED);
  }

private:
  wal::result<disk_place> place_of(const std::string& path) const {
    auto name = last_name_of(path);
    if (!name)
      return name.failure();
    disk_place out;
    out.name = std::move(*name);
    const auto slash = path.rfind('/');
    const auto above = slash == std::string::npos ? std::string() : path.substr(0, slash);
    out.directory = net::unique_fd(open_beneath(root_.get(), above, O_PATH | O_DIRECTORY));
    if (!out.directory.valid())
      return disk_failure("open directory", above, errno);
    return out;
  }

  wal::status remove(const std::string& path, int flags) {
    const auto place = place_of(path);
    if (!place)
      return place.failure();
    if (::unlinkat(place->directory.get(), place->name.c_str(), flags) == 0)
      return {};
    auto why = disk_failure("unlink", path, errno);
    if (why.system_error == ENOTEMPTY || why.system_error == EEXIST || why.system_error == EBUSY)
      why.kind = wal::error_kind::invalid;
    return why;
  }

  net::unique_fd root_;
  dev_t device_ = 0;
};

} // namespace

std::unique_ptr<file_disk> open_file_disk(const std::string& root) {
  net::unique_fd fd(::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd.valid())
    throw std::runtime_error("cannot open the file root " + root + ": " +
                             std::generic_category().message(errno));
  return open_file_disk(std::move(fd), root);
}

std::unique_ptr<file_disk> open_file_disk(net::unique_fd fd, const std::string& root) {
  const net::unique_fd probe(open_beneath(fd.get(), {}, O_PATH | O_DIRECTORY));
  if (!probe.valid())
    throw std::runtime_error("the kernel cannot open files safely below " + root + ": " +
                             std::generic_category().message(errno));
  return std::make_unique<posix_disk>(std::move(fd));
}

} // namespace holdfast::transfer
