// Collects what the actors know about space, and applies store/space/policy.hpp to it. One for each process. Thread-safe.
#pragma once

#include "store/space/footprint.hpp"
#include "store/space/policy.hpp"

#include <map>
#include <mutex>

namespace holdfast::space {

struct disk_use {
  std::uint64_t free = unlimited;
  std::uint64_t wal = 0;       ///< finished snapshots and logs
  std::uint64_t temporary = 0; ///< files in `wal/` that are being written or deleted
};

class tracker {
public:
  struct options {
    std::uint64_t memory_budget = unlimited;
    std::uint64_t log_limit = 0;
    /// See footprint_of().
    std::function<double(const msg::object_view&)> history_share;
    /// Blocks.
    std::function<disk_use()> measure_disk;
  };
  explicit tracker(options given) : options_(std::move(given)) {}

  // From the log writer.
  void measure_disk();
  // From `replay`.
  void set_store(const msg::object_view& view);
  // From `consensus`.
  void set_members(std::vector<peer> responding, std::size_t quorum);
  // From `standby`. Nothing: its stream has ended.
  void set_standby(const std::string& node, std::optional<peer> told);
  /// Whether that standby's last stream was of a release before 0.5.0.
  void set_outdated(const std::string& node, bool outdated);

  /// `view` is one of the store itself.
  [[nodiscard]] footprint footprint_in(const msg::object_view& view) const;
  [[nodiscard]] bool is_outdated(const std::string& node) const;
  [[nodiscard]] capacity own() const;
  [[nodiscard]] plan current_plan() const;
  [[nodiscard]] std::uint64_t wal_bytes() const;
  /// The free space that files must leave on the log's file system, so that the data can grow by a third. Blocks.
  [[nodiscard]] std::uint64_t reserve_for_log() const;
  [[nodiscard]] report make_report() const;

private:
  /// With the lock.
  void replan();

  const options options_;
  mutable std::mutex mutex_;
  disk_use disk_;
  footprint used_;
  std::vector<consumer> consumers_;
  std::vector<peer> members_;
  std::size_t quorum_ = 1;
  std::map<std::string, peer> standbys_;
  std::map<std::string, bool> outdated_;
  capacity own_{options_.memory_budget, unlimited};
  plan plan_{own_, own_};
};

} // namespace holdfast::space
