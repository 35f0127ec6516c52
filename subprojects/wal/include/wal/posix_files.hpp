// The POSIX implementation of file_system.hpp, for file systems that differ from it in a few calls.
#pragma once

#include "wal/file_system.hpp"

namespace holdfast::wal {

[[nodiscard]] error system_failure(const char* operation, const std::string& path, int code);

class posix_file : public file {
public:
  /// Takes ownership of `fd`. `path` appears in errors.
  posix_file(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}
  ~posix_file() override;

  result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> out) override;
  status write_at(std::uint64_t offset, byte_view data) override;
  status truncate(std::uint64_t size) override;
  status write_out(std::uint64_t offset, std::uint64_t length) override;
  status sync() override;
  result<std::uint64_t> size() override;

protected:
  const int fd_;
  const std::string path_;
};

class posix_files : public file_system {
public:
  result<std::unique_ptr<file>> open(const std::string& path, open_mode mode) override;
  status rename(const std::string& from, const std::string& to) override;
  status unlink(const std::string& path) override;
  status sync_directory(const std::string& directory) override;
  result<std::vector<std::string>> list(const std::string& directory) override;
  status make_directory(const std::string& path) override;
};

} // namespace holdfast::wal
