// SHA-256 (FIPS 180-4) of bytes that come piece by piece.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace holdfast::cli {

class running_digest {
public:
  /// Throws failure when OpenSSL has no memory.
  running_digest();
  ~running_digest();
  running_digest(running_digest&&) noexcept;
  running_digest& operator=(running_digest&&) noexcept;

  void add(std::string_view bytes);
  /// 64 lower-case digits over all bytes so far; more may follow.
  [[nodiscard]] std::string hex() const;

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace holdfast::cli
