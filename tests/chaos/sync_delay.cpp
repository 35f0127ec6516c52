// Preloaded into a daemon, delays its syncs. The file $SYNC_DELAYS/N holds the delay in milliseconds for the
// file system with the device number N. Removing the file also ends the delays that are in progress.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <string>
#include <thread>

namespace {

std::chrono::milliseconds delay_in(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0)
    return {};
  std::array<char, 32> text{};
  const auto size = ::read(file, text.data(), text.size() - 1);
  ::close(file);
  return std::chrono::milliseconds(size > 0 ? std::strtol(text.data(), nullptr, 10) : 0);
}

int delayed(long call, int fd) {
  const char* folder = std::getenv("SYNC_DELAYS");
  struct stat file {};
  if (folder != nullptr && ::fstat(fd, &file) == 0) {
    const auto path = std::string(folder) + "/" + std::to_string(file.st_dev);
    const auto began = std::chrono::steady_clock::now();
    while (std::chrono::steady_clock::now() - began < delay_in(path))
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return static_cast<int>(::syscall(call, fd));
}

} // namespace

extern "C" int fdatasync(int fd) {
  return delayed(SYS_fdatasync, fd);
}

extern "C" int fsync(int fd) {
  return delayed(SYS_fsync, fd);
}

extern "C" int syncfs(int fd) noexcept {
  return delayed(SYS_syncfs, fd);
}
