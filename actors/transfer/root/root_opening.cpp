#include "actors/transfer/root/root_opening.hpp"

#include "actors/transfer/blobs/blob_files.hpp"
#include "crypto/random.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <stdexcept>
#include <system_error>
#include <utility>

namespace holdfast::transfer {

namespace {

[[noreturn]] void throw_errno_of(const std::string& path) {
  throw std::runtime_error(path + ": " + std::generic_category().message(errno));
}

void require_mounts(const std::string& path, root_history& history) {
  if (const auto mount = history.mounts.missing_mount(path); !mount.empty()) {
    history.was_unmounted = true;
    throw std::runtime_error(mount + " is not mounted");
  }
}

/// A new disk lacks the directories between its mount point and the root. A root that was only moved away or deleted is not
/// created, because it may be about to be moved back.
void create_on_new_disk(const std::filesystem::path& path) {
  std::filesystem::path so_far;
  for (const auto& part : path) {
    so_far /= part;
    if (::mkdir(so_far.c_str(), 0755) == 0)
      static_cast<void>(::chmod(so_far.c_str(), 0755)); // a TFTP server must reach it, whatever the umask
  }
}

net::unique_fd open_mounted(const std::string& path, root_history& history) {
  if (history.mounts.empty())
    history.mounts.record(path);
  require_mounts(path, history);
  if (history.was_unmounted)
    create_on_new_disk(path);
  net::unique_fd root(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root.valid())
    throw_errno_of(path);
  require_mounts(path, history); // again: it may have been unmounted just before open()
  return root;
}

/// The probe writes nothing, so only this shows that a root whose writes failed works again.
void require_durable_write(file_disk& disk) {
  const auto path = area_path("tmp/write-test-" + net::random_text(12));
  const auto file = disk.open(path, wal::open_mode::create);
  auto done = file ? (*file)->write_at(0, as_bytes(path)) : wal::status(file.failure());
  if (done)
    done = (*file)->sync();
  static_cast<void>(disk.unlink(path));
  if (!done && !is_shortage(done.failure().system_error))
    throw std::runtime_error(done.failure().what);
}

class no_blobs final : public blob_store {
public:
  std::vector<msg::blob> all() override { return {}; }
  std::vector<msg::blob_id> hold(const std::vector<msg::blob_id>&) override { return {}; }
  wal::result<std::unique_ptr<blob_reader>> open(const msg::blob_id&) override { return refusal(); }
  bool is_doubtful(const msg::blob_id&) override { return true; }
  blob_health check(const msg::blob_id&) override { return blob_health::unreadable; }
  void set_aside(const msg::blob_id&) override {}
  bool sweep(const msg::blob_id&) override { return false; }
  wal::result<std::unique_ptr<part_writer>> receive(part_facts) override { return refusal(); }
  wal::result<std::unique_ptr<blob_reader>> open_part(const std::string&) override { return refusal(); }
  std::vector<part_facts> parts() override { return {}; }
  void drop_part(const std::string&) override {}
  wal::status write_young(const msg::blob_id&, std::string_view) override { return refusal(); }
  wal::status settle() override { return refusal(); }
  wal::result<msg::blob> adopt(const std::string&) override { return refusal(); }
  std::string path_of(const msg::blob_id&) override { return {}; }
  bool owns_inode(std::uint64_t) override { return false; }
  disk_room room() override { return {}; }

private:
  static wal::error refusal() { return {wal::error_kind::io, EIO, "the file root has failed"}; }
};

} // namespace

opened_root open_root(const std::string& path, root_history& history,
                      const std::shared_ptr<root_monitor>& monitor, blob_area_options options) {
  opened_root out;
  try {
    auto running = monitor->begin_call();
    monitor->set_file_system(history.mounts.file_system(path));
    auto root = open_mounted(path, history);
    net::unique_fd copy(::fcntl(root.get(), F_DUPFD_CLOEXEC, 0));
    if (!copy.valid())
      throw_errno_of(path);
    auto mounts = history.mounts;
    mounts.record(path);
    auto probe = std::make_shared<root_probe>(path, std::move(copy), mounts);
    if (const auto trouble = probe->run(probe_depth::unprepared); !trouble.empty())
      throw std::runtime_error(trouble);
    monitor->set_file_system(mounts.file_system(path));
    history = {mounts};
    out.disk = monitor_disk(monitor, open_file_disk(std::move(root), path));
    monitor->set_device(probe->device());
    running.reset();

    const bool after_failure = options.after_failure;
    out.blobs = open_blob_area(*out.disk, std::move(options));
    if (after_failure) {
      require_durable_write(*out.disk);
      for (const auto* folder : {"files", "isos"}) // the tree reports an error here
        static_cast<void>(out.disk->ensure_directory(folder, 0755));
    }
    monitor->set_probe(std::move(probe));
    monitor->probe(probe_depth::cached); // a directory listing leaves out what it could not read
  } catch (const std::exception& failed) {
    monitor->fail({root_failure::cause::probe, failed.what()});
  }
  return out;
}

opened_root empty_root() {
  auto monitor = std::make_shared<root_monitor>("", nullptr);
  monitor->fail({});
  opened_root out;
  out.disk = monitor_disk(std::move(monitor), nullptr);
  out.blobs = std::make_unique<no_blobs>();
  return out;
}

} // namespace holdfast::transfer
