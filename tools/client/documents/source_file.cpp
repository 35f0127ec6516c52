#include "tools/client/documents/source_file.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/client/documents/running_digest.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <thread>

namespace holdfast::cli {

namespace {

/// A file that may have a writer must stay unchanged for this long. Adoption on the server uses the same time.
constexpr std::chrono::seconds source_settle_time{2};
/// A process that has not written for this long probably just keeps the file open, as a loop device or an idle logger does.
constexpr std::chrono::minutes longest_writer_pause{10};
constexpr std::size_t source_piece_bytes = std::size_t{256} << 10;

bool open_files_allowed = false;

enum class writers { none, some, unknown };

std::chrono::nanoseconds since_epoch(const timespec& time) {
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

bool is_same_inode(const struct stat& a, const struct stat& b) {
  return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

std::uint32_t file_system_type(int file) {
  struct statfs info {};
  return ::fstatfs(file, &info) == 0 ? static_cast<std::uint32_t>(info.f_type) : 0;
}

/// Linux refuses a read lease with EAGAIN while any process has the file open for writing (fcntl(2)). Only the owner and root
/// may ask. Network file systems also refuse it without a delegation from their server.
writers find_writers(int file) {
  constexpr std::uint32_t cifs = 0xFF534D42;
  constexpr std::uint32_t smb2 = 0xFE534D42;
  const auto type = file_system_type(file);
  // A writer that arrives during the lease causes a signal. SIGIO would end this process; SIGURG is ignored.
  if (type == NFS_SUPER_MAGIC || type == cifs || type == smb2 || ::fcntl(file, F_SETSIG, SIGURG) != 0)
    return writers::unknown;
  if (::fcntl(file, F_SETLEASE, F_RDLCK) != 0)
    return errno == EAGAIN ? writers::some : writers::unknown;
  ::fcntl(file, F_SETLEASE, F_UNLCK);
  return writers::none;
}

/// 0 if there is none, or if it cannot be told.
int parent_process_of(int process) {
  std::ifstream status(fmt::format("/proc/{}/status", process));
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("PPid:"))
      return static_cast<int>(std::strtol(line.c_str() + line.find(':') + 1, nullptr, 10));
  }
  return 0;
}

/// Whether this process or an ancestor has the file open for writing, as a script does with its temporary file.
bool is_open_in_caller(const struct stat& file) {
  namespace fs = std::filesystem;
  for (int process = ::getpid(); process > 0; process = parent_process_of(process)) {
    std::error_code error;
    for (fs::directory_iterator at(fmt::format("/proc/{}/fd", process), error), end; !error && at != end;
         at.increment(error)) {
      struct stat link {}; // its permissions are the access mode of the descriptor (proc(5))
      struct stat target {};
      if (::lstat(at->path().c_str(), &link) == 0 && (link.st_mode & S_IWUSR) != 0 &&
          ::stat(at->path().c_str(), &target) == 0 && is_same_inode(target, file))
        return true;
    }
  }
  return false;
}

[[noreturn]] void throw_unreadable(const std::string& name, int error) {
  throw failure{"cannot read " + printable(name) + ": " + std::generic_category().message(error)};
}

} // namespace

void allow_open_files(bool allowed) {
  open_files_allowed = allowed;
}

source_file::source_file(std::string name, const warning_sink& warn)
    : name_(std::move(name)),
      file_(::open(name_ == "-" ? "/dev/stdin" : name_.c_str(), O_RDONLY | O_CLOEXEC)) {
  if (!file_.valid())
    throw_unreadable(name_, errno);
  opened_ = status();
  if (S_ISDIR(opened_.st_mode))
    throw_unreadable(name_, EISDIR);
  const auto type = file_system_type(file_.get()); // the kernel's files have no meaningful size or time
  is_stream_ = name_ == "-" || !S_ISREG(opened_.st_mode) || type == PROC_SUPER_MAGIC || type == SYSFS_MAGIC;
  if (!is_stream_)
    require_no_writer(warn);
}

std::optional<std::uint64_t> source_file::size() const {
  return is_stream_ ? std::nullopt : std::optional(static_cast<std::uint64_t>(opened_.st_size));
}

struct stat source_file::status() const {
  struct stat out {};
  if (::fstat(file_.get(), &out) != 0)
    throw_unreadable(name_, errno);
  return out;
}

void source_file::require_no_writer(const warning_sink& warn) {
  using std::chrono::nanoseconds;
  if (find_writers(file_.get()) == writers::none)
    return require_unchanged();
  // A file server's clock may be ahead of this one.
  const auto age =
      std::chrono::abs(std::chrono::system_clock::now().time_since_epoch() - since_epoch(opened_.st_mtim));
  std::this_thread::sleep_for(std::max<nanoseconds>(source_settle_time - age, nanoseconds(0)));
  has_writer_ = find_writers(file_.get()) == writers::some;
  require_unchanged();
  if (has_writer_ && !open_files_allowed && age < longest_writer_pause && !is_open_in_caller(opened_))
    throw source_changed{printable(name_) +
                             " is still being written: another process has it open for writing",
                         ". To store it as it is, give --allow-open-files, or pass it on standard input"};
  if (has_writer_ && warn)
    warn(printable(name_) + " is open for writing, so it may be incomplete");
}

void source_file::require_unchanged() const {
  const auto now = status();
  struct stat named {};
  if (now.st_size != opened_.st_size)
    throw source_changed{fmt::format("{} is still being written: its size changed from {} to {} bytes",
                                     printable(name_), opened_.st_size, now.st_size)};
  if (since_epoch(now.st_mtim) != since_epoch(opened_.st_mtim))
    throw source_changed{printable(name_) + " is still being written: it changed while it was read"};
  if (::stat(name_.c_str(), &named) == 0 && !is_same_inode(named, now))
    throw source_changed{printable(name_) + " changed while it was read: another file replaced it"};
}

std::string source_file::read(std::uint64_t offset, std::size_t count) {
  if (const auto end = size())
    count = std::min<std::uint64_t>(count, *end - std::min(offset, *end));
  std::string out(count, '\0');
  std::size_t done = 0;
  while (done < count) {
    const auto got =
        is_stream_ ? ::read(file_.get(), out.data() + done, count - done)
                   : ::pread(file_.get(), out.data() + done, count - done, static_cast<off_t>(offset + done));
    if (got == 0)
      break;
    if (got < 0 && errno != EINTR)
      throw_unreadable(name_, errno);
    done += static_cast<std::size_t>(std::max<ssize_t>(got, 0));
  }
  // Nothing is checked behind the last byte, because the receiver may have committed the content by then.
  if (!is_stream_ && count > 0)
    require_unchanged();
  if (!is_stream_ && done < count)
    throw failure{fmt::format("cannot read {} beyond byte {}", printable(name_), offset + done)};
  out.resize(done);
  return out;
}

void source_file::confirm(const std::string& sha256) {
  if (is_stream_)
    return;
  const auto changed = status().st_ctim; // a new name, link or mode also changes it
  if (!has_writer_ && since_epoch(changed) == since_epoch(opened_.st_ctim))
    return;
  running_digest again;
  for (std::uint64_t at = 0; at < static_cast<std::uint64_t>(opened_.st_size); at += source_piece_bytes)
    again.add(read(at, source_piece_bytes));
  if (again.hex() != sha256)
    throw source_changed{printable(name_) + " is still being written: it changed while it was read"};
  opened_.st_ctim = changed;
  has_writer_ = false;
}

std::string read_source_file(const std::string& name, std::size_t limit, const warning_sink& warn) {
  const auto require_within_limit = [&](std::uint64_t bytes) {
    if (bytes > limit)
      throw source_too_large{fmt::format("cannot read {}: it is longer than {} bytes",
                                         name == "-" ? "standard input" : printable(name), limit)};
  };
  std::string out;
  if (name == "-") { // /dev/stdin cannot be opened if it is a socket
    for (std::string piece(source_piece_bytes, '\0'); std::cin;) {
      const auto count = static_cast<std::size_t>(std::cin.read(piece.data(), std::ssize(piece)).gcount());
      require_within_limit(out.size() + count);
      out.append(piece, 0, count);
    }
    std::cin.clear();
    return out;
  }
  source_file file(name, warn);
  require_within_limit(file.size().value_or(0));
  running_digest digest;
  for (auto piece = file.read(0, source_piece_bytes); !piece.empty();
       piece = file.read(out.size(), source_piece_bytes)) {
    require_within_limit(out.size() + piece.size());
    digest.add(piece);
    out += piece;
    if (piece.size() < source_piece_bytes) // a terminal reports its end only once
      break;
  }
  file.confirm(digest.hex());
  return out;
}

} // namespace holdfast::cli
