#include "tools/backup/seen_files.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::cli {

namespace {

/// A file on the disk.
class seen_file final : public wal::file {
public:
  explicit seen_file(std::unique_ptr<wal::file> real) : real_(std::move(real)) {}

  wal::result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> out) override {
    return real_->read_at(offset, out);
  }
  wal::status write_at(std::uint64_t, wal::byte_view) override { return {}; }
  wal::status truncate(std::uint64_t) override { return {}; }
  wal::status write_out(std::uint64_t, std::uint64_t) override { return {}; }
  wal::status sync() override { return {}; }
  wal::result<std::uint64_t> size() override { return real_->size(); }

private:
  std::unique_ptr<wal::file> real_;
};

class file_in_memory final : public wal::file {
public:
  wal::result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> out) override {
    const auto from = std::min<std::uint64_t>(offset, bytes_.size());
    const auto count = std::min<std::size_t>(out.size(), bytes_.size() - static_cast<std::size_t>(from));
    std::copy_n(bytes_.begin() + static_cast<std::ptrdiff_t>(from), count, out.begin());
    return count;
  }
  wal::status write_at(std::uint64_t offset, wal::byte_view data) override {
    const auto end = static_cast<std::size_t>(offset) + data.size();
    bytes_.resize(std::max(bytes_.size(), end));
    std::copy(data.begin(), data.end(), bytes_.begin() + static_cast<std::ptrdiff_t>(offset));
    return {};
  }
  wal::status truncate(std::uint64_t size) override {
    bytes_.resize(static_cast<std::size_t>(size));
    return {};
  }
  wal::status write_out(std::uint64_t, std::uint64_t) override { return {}; }
  wal::status sync() override { return {}; }
  wal::result<std::uint64_t> size() override { return std::uint64_t{bytes_.size()}; }

private:
  wal::bytes bytes_;
};

class seen_files final : public wal::file_system {
public:
  wal::result<std::unique_ptr<wal::file>> open(const std::string& path, wal::open_mode mode) override {
    if (mode == wal::open_mode::create)
      return std::unique_ptr<wal::file>(std::make_unique<file_in_memory>());
    auto real = wal::posix_file_system().open(path, wal::open_mode::read);
    if (!real)
      return real.failure();
    return std::unique_ptr<wal::file>(std::make_unique<seen_file>(std::move(*real)));
  }
  wal::status rename(const std::string&, const std::string&) override { return {}; }
  wal::status unlink(const std::string&) override { return {}; }
  wal::status sync_directory(const std::string&) override { return {}; }
  wal::result<std::vector<std::string>> list(const std::string& directory) override {
    return wal::posix_file_system().list(directory);
  }
  wal::status make_directory(const std::string&) override { return {}; }
};

} // namespace

std::unique_ptr<wal::file_system> make_seen_files() {
  return std::make_unique<seen_files>();
}

} // namespace holdfast::cli
