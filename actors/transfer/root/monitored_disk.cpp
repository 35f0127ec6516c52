// The file_disk that passes every call through a root_monitor.
#include "actors/transfer/blobs/blob_files.hpp"
#include "actors/transfer/root/root_monitor.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

namespace holdfast::transfer {

namespace {

using disk_access = root_monitor::access;

/// A sync of more bytes may take long on a healthy disk.
constexpr std::int64_t longest_bounded_sync = std::int64_t{4} << 20;

/// An object that the monitor keeps for as long as this one lives.
template <class Resource>
class monitored {
public:
  monitored(std::shared_ptr<root_monitor> monitor, std::unique_ptr<Resource> resource)
      : monitor_(std::move(monitor)), kept_(monitor_->keep(std::shared_ptr<Resource>(std::move(resource)))) {}
  ~monitored() { monitor_->release(kept_); }
  monitored(const monitored&) = delete;
  monitored& operator=(const monitored&) = delete;

  template <class Work>
  auto call(const std::string& path, disk_access how, call_kind kind, Work work) const {
    auto done = monitor_->use<Resource>(kept_, kind, std::move(work));
    if (!done)
      monitor_->note_error(done.failure(), path, how);
    return done;
  }
  template <class Work>
  auto read(const std::string& path, Work work) const {
    return call(path, disk_access::read, call_kind::plain, std::move(work));
  }
  template <class Work>
  auto write(const std::string& path, Work work) const {
    return call(path, disk_access::write, call_kind::plain, std::move(work));
  }
  [[nodiscard]] const std::shared_ptr<root_monitor>& monitor() const { return monitor_; }

private:
  std::shared_ptr<root_monitor> monitor_;
  root_monitor::handle kept_;
};

class monitored_file final : public wal::file {
public:
  monitored_file(std::shared_ptr<root_monitor> monitor, std::unique_ptr<wal::file> opened, std::string path,
                 wal::open_mode mode)
      : file_(std::move(monitor), std::move(opened)), path_(std::move(path)),
        read_only_(mode == wal::open_mode::read) {}

  wal::result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> out) override {
    auto got = file_.read(path_, [&](wal::file& one) { return one.read_at(offset, out); });
    if (got)
      file_.monitor()->note_good_read();
    return got;
  }
  wal::status write_at(std::uint64_t offset, wal::byte_view data) override {
    dirty_ += std::ssize(data);
    return file_.write(path_, [&](wal::file& one) { return one.write_at(offset, data); });
  }
  wal::status truncate(std::uint64_t length) override {
    return file_.write(path_, [&](wal::file& one) { return one.truncate(length); });
  }
  wal::status write_out(std::uint64_t offset, std::uint64_t length) override {
    dirty_ -= static_cast<std::int64_t>(length);
    return file_.call(path_, disk_access::write, call_kind::sync,
                      [&](wal::file& one) { return one.write_out(offset, length); });
  }
  wal::status sync() override {
    // How much another program has written to a file that is only read here is unknown.
    const bool bounded = !read_only_ && dirty_.exchange(0) <= longest_bounded_sync;
    return file_.call(path_, disk_access::write, bounded ? call_kind::sync : call_kind::unbounded,
                      [](wal::file& one) { return one.sync(); });
  }
  wal::result<std::uint64_t> size() override {
    return file_.read(path_, [](wal::file& one) { return one.size(); });
  }

private:
  monitored<wal::file> file_;
  std::string path_;
  bool read_only_;
  std::atomic<std::int64_t> dirty_{0}; ///< bytes written and not yet passed to the disk
};

/// Of a call on two paths, the one in the tree, if any, because that may be on another disk.
const std::string& blamed_path(const std::string& from, const std::string& to) {
  return from.starts_with(area_folder) ? to : from;
}

class monitored_disk final : public file_disk {
public:
  monitored_disk(std::shared_ptr<root_monitor> monitor, std::unique_ptr<file_disk> disk)
      : disk_(std::move(monitor), std::move(disk)) {}

  wal::result<std::unique_ptr<wal::file>> open(const std::string& path, wal::open_mode mode) override {
    auto opened = disk_.call(path, mode == wal::open_mode::read ? disk_access::read : disk_access::write,
                             call_kind::plain, [&](file_disk& disk) { return disk.open(path, mode); });
    if (!opened)
      return opened;
    return std::unique_ptr<wal::file>(
        std::make_unique<monitored_file>(disk_.monitor(), std::move(*opened), path, mode));
  }
  wal::status rename(const std::string& from, const std::string& to) override {
    return disk_.write(blamed_path(from, to), [&](file_disk& disk) { return disk.rename(from, to); });
  }
  wal::status link(const std::string& from, const std::string& to) override {
    return disk_.write(blamed_path(from, to), [&](file_disk& disk) { return disk.link(from, to); });
  }
  /// Freeing the blocks of a large file takes long.
  wal::status unlink(const std::string& path) override {
    return disk_.call(path, disk_access::write, call_kind::unbounded,
                      [&](file_disk& disk) { return disk.unlink(path); });
  }
  wal::status remove_directory(const std::string& path) override {
    return disk_.write(path, [&](file_disk& disk) { return disk.remove_directory(path); });
  }
  wal::status ensure_directory(const std::string& path, unsigned mode) override {
    return disk_.write(path, [&](file_disk& disk) { return disk.ensure_directory(path, mode); });
  }
  wal::status sync_directory(const std::string& path) override {
    return disk_.call(path, disk_access::write, call_kind::sync,
                      [&](file_disk& disk) { return disk.sync_directory(path); });
  }
  wal::status sync_all() override {
    return disk_.call(std::string(area_folder), disk_access::write, call_kind::unbounded,
                      [](file_disk& disk) { return disk.sync_all(); });
  }
  wal::result<std::vector<disk_entry>> entries(const std::string& path) override {
    return disk_.call(path, disk_access::read, call_kind::unbounded,
                      [&](file_disk& disk) { return disk.entries(path); });
  }
  wal::result<disk_entry> look(const std::string& path) override {
    return disk_.call(path, disk_access::lookup, call_kind::plain,
                      [&](file_disk& disk) { return disk.look(path); });
  }
  wal::status set_mode(const std::string& path, unsigned mode) override {
    return disk_.write(path, [&](file_disk& disk) { return disk.set_mode(path, mode); });
  }
  wal::status set_time(const std::string& path, std::int64_t mtime_ns) override {
    return disk_.write(path, [&](file_disk& disk) { return disk.set_time(path, mtime_ns); });
  }
  wal::result<bool> cut_unused(const std::string& path, std::uint64_t size) override {
    return disk_.write(path, [&](file_disk& disk) { return disk.cut_unused(path, size); });
  }
  wal::result<disk_room> room() override {
    return disk_.read({}, [](file_disk& disk) { return disk.room(); });
  }
  void drop_cached(const std::string& path, std::uint64_t offset, std::uint64_t length) override {
    static_cast<void>(disk_.call(path, disk_access::read, call_kind::unbounded, [&](file_disk& disk) {
      disk.drop_cached(path, offset, length);
      return wal::status();
    }));
  }

private:
  monitored<file_disk> disk_;
};

} // namespace

std::unique_ptr<file_disk> monitor_disk(std::shared_ptr<root_monitor> monitor,
                                        std::unique_ptr<file_disk> disk) {
  return std::make_unique<monitored_disk>(std::move(monitor), std::move(disk));
}

} // namespace holdfast::transfer
