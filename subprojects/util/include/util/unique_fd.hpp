// A file descriptor that is closed when its owner goes. Any thread, one at a time.
#pragma once

#include <unistd.h>

#include <utility>

namespace holdfast::net {

class unique_fd {
public:
  unique_fd() = default;
  /// Takes over what open(2) and its like answer: below 0 it owns nothing.
  explicit unique_fd(int fd) : fd_(fd) {}
  unique_fd(unique_fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  unique_fd& operator=(unique_fd&& other) noexcept {
    if (this != &other) {
      close();
      fd_ = std::exchange(other.fd_, -1);
    }
    return *this;
  }
  ~unique_fd() { close(); }
  unique_fd(const unique_fd&) = delete;
  unique_fd& operator=(const unique_fd&) = delete;
  [[nodiscard]] int get() const { return fd_; }
  /// The caller owns the descriptor from now on.
  [[nodiscard]] int release() { return std::exchange(fd_, -1); }
  [[nodiscard]] bool valid() const { return fd_ >= 0; }

private:
  void close() {
    if (fd_ >= 0)
      ::close(std::exchange(fd_, -1));
  }
  int fd_ = -1;
};

} // namespace holdfast::net
