// A disk with a cache of its own, for tests that cut the power: what was written is safe after a flush alone.
//
//   volatile_disk [--seed N] IMAGE FILE
//
// Serves FILE, an existing empty file, with the content of IMAGE until a signal comes; root, /dev/fuse. Once
// the size of FILE is that of IMAGE it can be put under a loop device (mount -o loop FILE FOLDER), which
// turns the flushes of a file system into those of FILE. Writes stay in the cache until FILE is flushed
// (fsync, fdatasync); only then IMAGE holds them. Discards are refused, as by a disk that knows none.
//
//   SIGTERM   cuts the power. Of the writes since the last flush each is lost, kept or torn at a sector of
//             512 bytes, and earlier ones may win over later ones. IMAGE then is what the disk holds.
//   SIGUSR1   the same within the next flush, when the most is at stake.
//   SIGINT    switches off in order: IMAGE holds everything. So does `umount FILE`.
//
// Either way FILE is an empty file again when the process ends, with exit code 0; what still uses it, the
// loop device for one, gets I/O errors from then on. Stdout tells when it serves, and the seed, and what a
// cut did.
#define FUSE_USE_VERSION 314
#include <fuse_lowlevel.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <memory>
#include <random>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace {

constexpr std::uint64_t sector_bytes = 512;
/// ext4 verifies the checksum of its superblock before it replays its journal, and so cannot mount one that is torn here.
constexpr std::uint64_t superblock_middle = 1536;

int checked(int done, const std::string& what) {
  if (done < 0)
    throw std::system_error(errno, std::generic_category(), what);
  return done;
}

/// IMAGE, and what was written since the last flush.
class disk {
public:
  explicit disk(const std::string& image)
      : image_(checked(::open(image.c_str(), O_RDWR | O_CLOEXEC), image)) {
    struct stat facts {};
    checked(::fstat(image_, &facts), image);
    size_ = static_cast<std::uint64_t>(facts.st_size);
    // Copies of its own of the pages that are written to: what a reader sees.
    auto* view = ::mmap(nullptr, size_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, image_, 0);
    checked(view == MAP_FAILED ? -1 : 0, image);
    view_ = {static_cast<char*>(view), size_};
  }
  disk(const disk&) = delete;
  disk& operator=(const disk&) = delete;
  ~disk() {
    ::munmap(view_.data(), view_.size());
    ::close(image_);
  }

  std::uint64_t size() const { return size_; }

  std::span<const char> read(std::uint64_t offset, std::size_t length) const {
    const auto from = std::min(offset, size_);
    return view_.subspan(from, std::min<std::uint64_t>(length, size_ - from));
  }

  /// False past the end.
  bool write(std::uint64_t offset, std::span<const char> data) {
    if (offset > size_ || data.size() > size_ - offset)
      return false;
    std::copy(data.begin(), data.end(), view_.begin() + static_cast<std::ptrdiff_t>(offset));
    cache_.push_back({offset, {data.begin(), data.end()}});
    return true;
  }

  /// False when the power goes meanwhile.
  bool flush() {
    if (power_ == power::fails_at_flush)
      power_ = power::gone;
    if (power_ == power::gone)
      return false;
    for (const auto& each : cache_)
      store(each.offset, each.data);
    cache_.clear();
    ::madvise(view_.data(), view_.size(), MADV_DONTNEED); // IMAGE has the same now
    return true;
  }

  void fail_at_flush() { power_ = power::fails_at_flush; }
  bool has_power() const { return power_ != power::gone; }

  /// Says what became of the writes.
  std::string cut(std::mt19937_64& random) {
    const auto all = cache_.size();
    std::size_t kept = 0;
    std::size_t torn = 0;
    std::uniform_real_distribution<> dice;
    const auto share = dice(random);
    std::shuffle(cache_.begin(), cache_.end(), random);
    for (const auto& each : cache_) {
      if (dice(random) >= share)
        continue;
      std::span<const char> part = each.data;
      const auto first = each.offset / sector_bytes + 1;
      const auto last = (each.offset + part.size() - 1) / sector_bytes;
      if (first <= last && random() % 4 == 0) {
        const auto tear = (first + random() % (last - first + 1)) * sector_bytes;
        const auto at = tear == superblock_middle ? part.size() : tear - each.offset;
        part = random() % 2 == 0 ? part.first(at) : part.subspan(at);
        ++torn;
      } else {
        ++kept;
      }
      store(each.offset + static_cast<std::uint64_t>(part.data() - each.data.data()), part);
    }
    cache_.clear();
    return std::to_string(all) + " writes were not flushed: " + std::to_string(kept) + " kept, " +
           std::to_string(torn) + " torn, " + std::to_string(all - kept - torn) + " lost";
  }

private:
  enum class power : std::uint8_t { on, fails_at_flush, gone };
  struct unflushed {
    std::uint64_t offset;
    std::vector<char> data;
  };

  void store(std::uint64_t offset, std::span<const char> data) {
    while (!data.empty()) {
      const auto done = ::pwrite(image_, data.data(), data.size(), static_cast<off_t>(offset));
      checked(done <= 0 ? -1 : 0, "writing to the image");
      offset += static_cast<std::uint64_t>(done);
      data = data.subspan(static_cast<std::size_t>(done));
    }
  }

  int image_;
  std::uint64_t size_ = 0;
  std::span<char> view_;
  std::vector<unflushed> cache_;
  power power_ = power::on;
};

disk& disk_of(fuse_req_t request) {
  return *static_cast<disk*>(fuse_req_userdata(request));
}

void tell_attributes(fuse_req_t request, fuse_ino_t inode, fuse_file_info*) {
  struct stat facts {};
  facts.st_ino = inode;
  facts.st_mode = S_IFREG | 0600;
  facts.st_nlink = 1;
  facts.st_size = static_cast<off_t>(disk_of(request).size());
  fuse_reply_attr(request, &facts, 1e6);
}

void open_file(fuse_req_t request, fuse_ino_t, fuse_file_info* file) {
  file->direct_io = 1; // no page cache between: every read and write comes here
  fuse_reply_open(request, file);
}

void read_part(fuse_req_t request, fuse_ino_t, std::size_t length, off_t offset, fuse_file_info*) {
  const auto found = disk_of(request).read(static_cast<std::uint64_t>(offset), length);
  fuse_reply_buf(request, found.data(), found.size());
}

void write_part(fuse_req_t request, fuse_ino_t, const char* data, std::size_t length, off_t offset,
                fuse_file_info*) {
  if (disk_of(request).write(static_cast<std::uint64_t>(offset), {data, length}))
    fuse_reply_write(request, length);
  else
    fuse_reply_err(request, ENOSPC);
}

void flush_cache(fuse_req_t request, fuse_ino_t, int, fuse_file_info*) {
  try {
    fuse_reply_err(request, disk_of(request).flush() ? 0 : EIO);
  } catch (const std::system_error& error) {
    std::fprintf(stderr, "volatile_disk: %s\n", error.what());
    fuse_reply_err(request, EIO);
  }
}

/// FILE as long as this lives.
class served_file {
public:
  served_file(const std::string& file, disk& content) : content_(content) {
    fuse_lowlevel_ops calls{};
    calls.getattr = tell_attributes;
    calls.open = open_file;
    calls.read = read_part;
    calls.write = write_part;
    calls.fsync = flush_cache;
    std::string words[] = {"volatile_disk", "-ofsname=volatile_disk"};
    char* arguments[] = {words[0].data(), words[1].data()};
    fuse_args given = FUSE_ARGS_INIT(2, arguments);
    session_.reset(fuse_session_new(&given, &calls, sizeof calls, &content));
    fuse_opt_free_args(&given);
    if (!session_ || fuse_session_mount(session_.get(), file.c_str()) != 0)
      throw std::runtime_error(file + " cannot be served: needs root, /dev/fuse and an existing file");
    checked(::fcntl(fuse_session_fd(session_.get()), F_SETFL, O_NONBLOCK), file);
  }
  served_file(const served_file&) = delete;
  served_file& operator=(const served_file&) = delete;
  ~served_file() { fuse_session_unmount(session_.get()); }

  /// Until the power is cut, which it says, or the disk is switched off.
  bool serve_until_cut(int signals) {
    fuse_buf request{};
    std::uint32_t number = 0;
    pollfd sources[] = {{fuse_session_fd(session_.get()), POLLIN, 0}, {signals, POLLIN, 0}};
    while (content_.has_power() && number != SIGTERM && number != SIGINT &&
           !fuse_session_exited(session_.get())) {
      if (::poll(sources, 2, -1) < 0)
        continue;
      signalfd_siginfo signal{};
      if (::read(signals, &signal, sizeof signal) == sizeof signal) {
        number = signal.ssi_signo;
        if (number == SIGUSR1)
          content_.fail_at_flush();
      } else if (fuse_session_receive_buf(session_.get(), &request) > 0) {
        fuse_session_process_buf(session_.get(), &request);
      }
    }
    std::free(request.mem);
    return !content_.has_power() || number == SIGTERM;
  }

private:
  struct destroy {
    void operator()(fuse_session* session) const { fuse_session_destroy(session); }
  };
  disk& content_;
  std::unique_ptr<fuse_session, destroy> session_;
};

int run(const std::string& image, const std::string& file, std::uint64_t seed) {
  sigset_t wanted;
  sigemptyset(&wanted);
  for (const int number : {SIGTERM, SIGINT, SIGUSR1})
    sigaddset(&wanted, number);
  checked(::sigprocmask(SIG_BLOCK, &wanted, nullptr), "signals");
  const auto signals = checked(::signalfd(-1, &wanted, SFD_NONBLOCK | SFD_CLOEXEC), "signals");
  disk content(image);
  served_file served(file, content);
  std::printf("serves %s, seed %llu\n", file.c_str(), static_cast<unsigned long long>(seed));
  std::fflush(stdout);
  if (served.serve_until_cut(signals)) {
    std::mt19937_64 random(seed);
    std::printf("cut: %s\n", content.cut(random).c_str());
  } else {
    content.flush();
  }
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  std::vector<std::string> words(argv + 1, argv + argc);
  std::uint64_t seed = 1;
  if (words.size() == 4 && words[0] == "--seed") {
    const auto* end = words[1].data() + words[1].size();
    const auto read = std::from_chars(words[1].data(), end, seed);
    if (read.ec == std::errc() && read.ptr == end)
      words.erase(words.begin(), words.begin() + 2);
  }
  if (words.size() != 2) {
    std::fputs("usage: volatile_disk [--seed N] IMAGE FILE\n", stderr);
    return 2;
  }
  try {
    return run(words[0], words[1], seed);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "volatile_disk: %s\n", error.what());
    return 1;
  }
}
