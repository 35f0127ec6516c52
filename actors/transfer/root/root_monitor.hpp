// Watches one use of the file root, from opening it until it fails. It owns every descriptor below the root and sees every call.
// A failure is final: no further call reaches the disk, and all descriptors can be closed, whoever still refers to them.
// Thread-safe. Only calls marked "Blocks" touch the disk.
#pragma once

#include "actors/transfer/blobs/file_disk.hpp"
#include "actors/transfer/root/root_probe.hpp"
#include "actors/transfer/root/root_rules.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <type_traits>

namespace holdfast::transfer {

struct root_failure {
  enum class cause : std::uint8_t { probe, request, hang };
  cause found_by = cause::probe;
  std::string reason;
};

enum class call_kind : std::uint8_t {
  plain,
  sync,      ///< its completion shows that the disk makes progress
  unbounded, ///< may take minutes on a healthy disk, so it never counts as hung
};

class root_monitor {
public:
  using handle = std::uint64_t;

  /// `on_failure` is called once, under the lock and before any call returns the failure. It must not block.
  root_monitor(std::string path, std::function<void()> on_failure)
      : path_(std::move(path)), on_failure_(std::move(on_failure)) {}
  /// After this, `on_failure` is not called.
  void detach();

  /// The first failure stays.
  void fail(root_failure what);
  [[nodiscard]] std::optional<root_failure> failure() const;
  /// close_all() has returned, and no call is running.
  [[nodiscard]] bool is_released() const;
  [[nodiscard]] disk_activity activity() const;

  /// Takes an object that owns descriptors.
  [[nodiscard]] handle keep(std::shared_ptr<void> resource);
  void release(handle kept);
  /// After a failure. Blocks: the last descriptor of a detached file system flushes it.
  void close_all();

  /// Calls `work` with the kept object, or returns an I/O error after a failure. Blocks.
  template <class Resource, class Work>
  std::invoke_result_t<Work&, Resource&> use(handle kept, call_kind kind, Work work) {
    const auto running = begin(kept, kind);
    if (!running)
      return refusal();
    return work(*static_cast<Resource*>(running.get()));
  }
  /// Counts as a running call while the result lives. Null after a failure.
  [[nodiscard]] std::shared_ptr<void> begin_call();

  /// The block device whose completed requests count as progress.
  void set_device(std::uint64_t device);
  /// The file system that the calls go to, as mount_record names it.
  void set_file_system(std::string name);
  [[nodiscard]] std::string file_system() const;
  /// From now on, probe() uses this one.
  void set_probe(std::shared_ptr<root_probe> probe);
  /// Fails the root if the probe does. Blocks.
  void probe(probe_depth depth);

  enum class access : std::uint8_t {
    lookup, ///< the path often does not exist
    read,
    write,
  };
  /// Decides whether the error of a call on `path` is a failure of the root. Blocks.
  void note_error(const wal::error& error, const std::string& path, access how);
  void note_good_read();

private:
  std::shared_ptr<void> begin(handle kept, call_kind kind);
  [[nodiscard]] wal::error refusal() const;

  const std::string path_;
  mutable std::mutex mutex_;
  std::function<void()> on_failure_;
  std::optional<root_failure> failure_;
  std::map<handle, std::shared_ptr<void>> resources_;
  std::set<std::uint64_t> bounded_calls_;
  std::set<std::string> unreadable_; ///< paths, since the last successful read
  std::size_t running_ = 0;
  std::uint64_t last_number_ = 0; ///< of handles and calls
  std::uint64_t syncs_ = 0;
  std::uint64_t device_ = 0;
  std::string file_system_;
  handle probe_ = 0;
  bool closed_ = false;
};

/// Passes every call to `disk` through the monitor.
[[nodiscard]] std::unique_ptr<file_disk> monitor_disk(std::shared_ptr<root_monitor> monitor,
                                                      std::unique_ptr<file_disk> disk);

} // namespace holdfast::transfer
