// Writes this member's drain to disk, off the event loop and in the order of the calls. Loop thread only.
#pragma once

#include "actors/runtime/tasks.hpp"
#include "nodefiles/drain_file.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/thread_pool.hpp>

#include <optional>

namespace holdfast::daemon {

class drain_saver {
public:
  explicit drain_saver(std::string base_root) : base_root_(std::move(base_root)) {}

  /// Returns the error, if any.
  boost::asio::awaitable<std::string> save(std::uint32_t seconds) {
    auto& disk = disk_ ? *disk_ : disk_.emplace(1);
    return runtime::offload(disk.get_executor(), [root = base_root_, seconds] {
      return cluster::save_drain(cluster::real_files(), root, std::chrono::seconds(seconds), msg::wall_ms());
    });
  }

private:
  std::string base_root_;
  std::optional<boost::asio::thread_pool> disk_; ///< most daemons are never drained
};

} // namespace holdfast::daemon
