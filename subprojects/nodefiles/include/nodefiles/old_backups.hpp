// Backups of what a node held before an enrolment (ENR-04): which are kept, and for how long. They hold keys
// and password hashes, so none stays without a reason. What goes is decided by the cluster that the data are
// of, and by days that a member ran beside them: a wrong clock deletes nothing.
//
//   backup/<time>/        made by move_to_backup()
//   backup/<time>/days    decimal text: how many days a member has run since; missing: 0
#pragma once

#include "nodefiles/state_file.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cluster {

/// Days of running after which a backup is deleted whatever it holds.
inline constexpr std::uint64_t backup_days = 30;

struct old_backup {
  std::string name; ///< below backup/; names sort by time
  std::string cluster_id;
  std::uint64_t days = 0;
  bool empty = false; ///< neither log nor metadata: what a deletion left that was cut short
};

/// Those of the member's own cluster, whose log it has again, all but the newest other one, and that one too
/// after backup_days. Pure.
[[nodiscard]] std::vector<std::string> spent_backups(std::vector<old_backup> all,
                                                     std::string_view own_cluster);

struct backup_sweep {
  std::string root; ///< base root
  std::string wal;  ///< folder of the log, which may hold some of them (log_backup.hpp)
  std::string own_cluster;
  bool votes = false;       ///< this node has a vote in own_cluster; otherwise nothing is deleted
  bool another_day = false; ///< a day has passed since the last call that said so
  std::string tree{}; ///< folder of files, which may hold some of them too (tree_backup.hpp); empty: none
};
struct backups_left {
  std::uint64_t bytes = 0;
  io_error error; ///< of the first one that could not be deleted or read
};
/// Deletes the spent ones and says how much the others take. Never while a join is under way. Blocking, as
/// long as the file system takes to delete a log.
[[nodiscard]] backups_left sweep_backups(const backup_sweep& how);

} // namespace holdfast::cluster
