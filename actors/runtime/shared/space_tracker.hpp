// Collects what the actors know about space, and applies store/space/ to it. One for each process. Thread-safe.
#pragma once

#include "store/space/footprint.hpp"
#include "store/space/recovery.hpp"

#include <map>
#include <mutex>

namespace holdfast::space {

struct disk_use {
  std::uint64_t free = unlimited;
  std::uint64_t wal = 0;       ///< finished snapshots and logs
  std::uint64_t temporary = 0; ///< files in `wal/` that are being written or deleted
};

/// Another member, as consensus knows it.
struct heard_member {
  std::string id; ///< raft ID
  bool votes = false;
  bool responds = false; ///< the rest is from its digest
  bool stores = false;
  capacity has{};
  usage stored{};
};

struct log_room {
  capacity writers{unlimited, unlimited};  ///< writes wait while the log outgrows this
  capacity smallest{unlimited, unlimited}; ///< among the members that hold the data
};

class tracker {
public:
  struct options {
    std::uint64_t usable_memory = unlimited;
    std::uint64_t memory_budget = 0; ///< 0: automatic
    std::uint64_t log_limit = 0;
    /// See footprint_of().
    std::function<double(const msg::object_view&)> history_share;
    /// Blocks.
    std::function<disk_use()> measure_disk;
    /// See automatic_budget(). Nothing: this release starts on the data for the first time.
    std::optional<std::uint64_t> inherited;
    /// Blocks. False: it has failed.
    std::function<bool(std::uint64_t)> save_inherited;
  };
  explicit tracker(options given);

  // From the log writer.
  /// Blocks. Also saves the size of the inherited data.
  void measure_disk();
  void set_snapshot_trouble(bool blocked, bool declined);
  // From `replay`.
  void set_store(const msg::object_view& view, bool caught_up);
  // From `consensus`.
  void set_members(bool votes, std::vector<heard_member> others);
  // From `cluster`.
  /// The names and capacities in the members' records, by raft ID.
  void set_records(std::map<std::string, member> records, std::string own_name);
  /// The cluster that this node joins has that much inherited data.
  void inherit(std::uint64_t bytes);
  // From `standby`. Nothing: its stream has ended.
  void set_standby(const std::string& node, std::optional<member> told);
  /// Whether that standby's last stream was of a release before 0.5.0.
  void set_outdated(const std::string& node, bool outdated);

  /// `view` is one of the store itself.
  [[nodiscard]] footprint footprint_in(const msg::object_view& view) const;
  [[nodiscard]] bool is_outdated(const std::string& node) const;
  [[nodiscard]] standing own() const;
  /// What own().has would be after inherit().
  [[nodiscard]] capacity capacity_with(std::uint64_t inherited) const;
  [[nodiscard]] std::uint64_t inherited() const;
  [[nodiscard]] usage stored() const;
  [[nodiscard]] cluster_limit limit() const;
  [[nodiscard]] log_room room_for_log() const;
  [[nodiscard]] std::uint64_t wal_bytes() const;
  /// What neither the idle process nor the store takes.
  [[nodiscard]] std::uint64_t spare_memory() const;
  /// The free space that files must leave if they share it with the log, so that the data can grow by a third. Blocks.
  [[nodiscard]] std::uint64_t reserve_for_log(std::uint64_t free_for_files) const;
  [[nodiscard]] report make_report() const;

private:
  // These need the lock.
  [[nodiscard]] std::uint64_t budget_with(std::uint64_t inherited) const;
  [[nodiscard]] std::vector<member> all_members() const;
  void update();

  const options options_;
  mutable std::mutex mutex_;
  disk_use disk_;
  footprint used_;
  std::uint64_t used_at_ = 0; ///< a log index
  std::vector<consumer> consumers_;
  std::uint64_t inherited_ = options_.inherited.value_or(0);
  bool inherits_ = !options_.inherited; ///< until the store has caught up
  std::optional<std::uint64_t> saved_inherited_ = options_.inherited;

  bool votes_ = true;
  std::string name_;
  std::vector<heard_member> others_; ///< a silent one keeps its last figures
  std::map<std::string, member> records_;
  std::map<std::string, member> standbys_;
  std::map<std::string, bool> outdated_;

  // Derived by update().
  usage newest_;
  standing own_;
  cluster_limit limit_;
  log_room log_room_;
};

} // namespace holdfast::space
