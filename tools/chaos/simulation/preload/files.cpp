// Writes and syncs. The files are on a tmpfs, so a sync only takes virtual time. Before a write, what it replaces is recorded, so
// that a power cut can undo it (unsynced_writes.hpp).
#include "tools/chaos/simulation/preload/current_thread.hpp"
#include "tools/chaos/simulation/preload/descriptors.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdarg>
#include <cstdio>

namespace holdfast::chaos::simulation {

namespace {

bool records_writes() {
  return shared->records_writes && is_scheduled() && own_slot().host != 0;
}

/// After each change of a file, because the kernel has given it the real time.
int touch(int fd) {
  const std::array times{wall_time(), wall_time()};
  return ::futimens(fd, times.data());
}

/// The overwritten bytes come from `fd`, which may be open for writing only.
void append_record(const write_record& record, int fd) {
  const int records = ::open(writes_path, O_WRONLY | O_CLOEXEC);
  bool done = ::lseek(records, 0, SEEK_END) >= 0 &&
              HOLDFAST_REAL(write)(records, &record, sizeof record) == sizeof record;
  if (done && record.overwritten > 0) {
    std::array<char, 32> path{};
    static_cast<void>(std::snprintf(path.data(), path.size(), "/proc/self/fd/%d", fd));
    const int readable = ::open(path.data(), O_RDONLY | O_CLOEXEC);
    auto offset = static_cast<off_t>(record.offset);
    done = ::sendfile(records, readable, &offset, record.overwritten) ==
           static_cast<ssize_t>(record.overwritten);
    ::close(readable);
  }
  if (!done)
    fail("cannot record a write");
  ::close(records);
}

/// `offset`: negative for the descriptor's own.
template <class Call>
ssize_t write_file(int fd, const struct stat& file, off_t offset, std::size_t length, Call call) {
  if (records_writes() && fd > STDERR_FILENO) {
    if (offset < 0)
      offset = (::fcntl(fd, F_GETFL) & O_APPEND) != 0 ? file.st_size : ::lseek(fd, 0, SEEK_CUR);
    const auto overwritten =
        std::min(static_cast<std::size_t>(std::max<off_t>(file.st_size - offset, 0)), length);
    append_record({write_record::kind::write, own_slot().host, file.st_ino,
                   static_cast<std::uint64_t>(offset), length, static_cast<std::uint64_t>(file.st_size),
                   overwritten},
                  fd);
  }
  const auto written = call();
  if (written > 0 && fd > STDERR_FILENO)
    touch(fd);
  return written;
}

/// `inode`: 0 for all files. A write that begins during the sync does not become durable.
int sync_inode(std::uint64_t inode) {
  struct stat records {};
  if (records_writes())
    ::stat(writes_path, &records);
  const auto began = shared->now;
  sleep_until(began + 100 * microsecond + shared->schedule.below(4 * millisecond));
  while (shared->now < began + own_host().sync_delay) // the fault may end meanwhile
    sleep_until(std::min(began + own_host().sync_delay, shared->now + 50 * millisecond));
  if (own_host().syncs_fail) {
    errno = EIO;
    return -1;
  }
  if (records_writes())
    append_record(
        {write_record::kind::sync, own_slot().host, inode, static_cast<std::uint64_t>(records.st_size)}, -1);
  return 0;
}

} // namespace

int after_open(int fd, int flags) {
  struct stat file {};
  if (fd >= 0 && (flags & O_CREAT) != 0 && ::fstat(fd, &file) == 0 && S_ISREG(file.st_mode) &&
      file.st_size == 0)
    touch(fd);
  return fd;
}

extern "C" {

int openat64(int folder, const char* path, int flags, ...) {
  va_list list;
  va_start(list, flags);
  const auto mode = va_arg(list, mode_t); // NOLINT(clang-analyzer-valist.Uninitialized): it misses va_start
  va_end(list);
  return after_open(HOLDFAST_REAL(openat64)(folder, path, flags, mode), flags);
}

int open64(const char* path, int flags, ...) {
  va_list list;
  va_start(list, flags);
  const auto mode = va_arg(list, mode_t); // NOLINT(clang-analyzer-valist.Uninitialized): it misses va_start
  va_end(list);
  return openat64(AT_FDCWD, path, flags, mode);
}

ssize_t write(int fd, const void* buffer, size_t size) {
  const auto call = [&] { return HOLDFAST_REAL(write)(fd, buffer, size); };
  struct stat file {};
  if (::fstat(fd, &file) == 0 && S_ISREG(file.st_mode))
    return write_file(fd, file, -1, size, call);
  if ((S_ISFIFO(file.st_mode) || S_ISSOCK(file.st_mode)) && is_blocking(fd)) {
    wait_until_ready(fd, POLLOUT);
    size = std::min<size_t>(size, PIPE_BUF); // more could block in the kernel
  }
  const auto written = call();
  allow_preemption();
  return written;
}

/// Callers must expect a partial write.
ssize_t writev(int fd, const iovec* pieces, int count) {
  const auto* first = std::find_if(pieces, pieces + count, [](const iovec& one) { return one.iov_len > 0; });
  return first == pieces + count ? 0 : write(fd, first->iov_base, first->iov_len);
}

ssize_t pwrite64(int fd, const void* buffer, size_t size, off64_t offset) {
  const auto call = [&] { return HOLDFAST_REAL(pwrite64)(fd, buffer, size, offset); };
  struct stat file {};
  return ::fstat(fd, &file) == 0 && offset >= 0 ? write_file(fd, file, offset, size, call) : call();
}

int ftruncate64(int fd, off64_t size) {
  return HOLDFAST_REAL(ftruncate64)(fd, size) == 0 ? touch(fd) : -1;
}

int fallocate64(int fd, int mode, off64_t offset, off64_t length) {
  return HOLDFAST_REAL(fallocate64)(fd, mode, offset, length) == 0 ? touch(fd) : -1;
}

/// A file's time of creation cannot be set, so it is hidden.
int statx(int folder, const char* path, int flags, unsigned wanted, struct statx* facts) {
  const int result = HOLDFAST_REAL(statx)(folder, path, flags, wanted, facts);
  facts->stx_mask &= ~STATX_BTIME;
  return result;
}

int fsync(int fd) {
  struct stat file {};
  return ::fstat(fd, &file) == 0 ? sync_inode(file.st_ino) : -1;
}

int fdatasync(int fd) {
  return fsync(fd);
}

int syncfs(int) {
  return sync_inode(0);
}

int utimensat(int folder, const char* path, const timespec* given, int flags) {
  std::array times{wall_time(), wall_time()};
  for (std::size_t at = 0; given != nullptr && at < times.size(); ++at) {
    if (given[at].tv_nsec != UTIME_NOW)
      times[at] = given[at];
  }
  return HOLDFAST_REAL(utimensat)(folder, path, times.data(), flags);
}

} // extern "C"

} // namespace holdfast::chaos::simulation
