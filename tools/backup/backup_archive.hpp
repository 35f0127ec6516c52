// Decides when a folder may start again, as after a restore, and keeps the backup of the earlier cluster:
//
//   name             identifies this backup among all others, such as 20270131T120000Z-server-1-3fa2
//   previous/<name>/ an earlier backup, complete in itself. Nothing writes to it or expires it
//   previous/.moving the backup that is being moved there
//
// Blocking. Failures are folder_failure.
#pragma once

#include "store/restore_origin.hpp"
#include "tools/backup/backup_folder.hpp"

#include <optional>
#include <string>
#include <vector>

namespace holdfast::cli {

/// Whose backup a folder holds.
struct backup_subject {
  std::vector<std::string> ids{}; ///< of its log and its nodes
  std::string lone_node{};        ///< its ConsensusID, if it was standalone
  std::string ha_id{};
  std::string virt_addr{};
  std::uint64_t first_ms = 0; ///< log time of its earliest state
};

/// The source that wants that folder.
struct backup_successor {
  std::string node{}; ///< ConsensusID
  std::string ha_id{};
  std::string virt_addr{};
  std::optional<msg::restore_origin> origin{};
};

/// Blocking. Throws failure if the folder holds no backup.
[[nodiscard]] backup_subject read_backup_subject(const std::string& folder);

/// Hosts that have lost their data form an empty cluster by themselves, so only a restore or a join shows that the operator
/// has moved on. Pure. Nobody chooses the source of a timer, whereas another backup was pointed at its own.
[[nodiscard]] bool may_archive(const backup_subject& earlier, const backup_successor& source, bool timer);

/// The record for a node that is restored from `state` of that backup. Pure.
[[nodiscard]] msg::restore_origin make_restore_origin(const backup_record& record,
                                                      const msg::object_view& state, std::uint64_t point_ms,
                                                      std::uint64_t now_ms);

/// Two writers would mix their bytes. Creates the folder. Throws folder_in_use; the lock ends with the process.
class folder_lock {
public:
  explicit folder_lock(const std::string& folder);
  ~folder_lock();
  folder_lock(const folder_lock&) = delete;
  folder_lock& operator=(const folder_lock&) = delete;

private:
  int handle_ = -1;
};

/// Chosen at the first call. Off-site copies use it, so that a new or empty folder never replaces another's copy.
[[nodiscard]] std::string backup_name(const std::string& folder);

/// Moves the folder's backup into previous/, and returns its new path. The caller holds the folder's lock.
std::string archive_backup(const std::string& folder);
/// `holdfast backup archive`: the same under its own lock. Empty if the folder holds no backup.
[[nodiscard]] std::string archive_on_request(const std::string& folder);
/// Completes an archive_backup() that was interrupted.
void resume_archiving(const std::string& folder);

/// Tells a reader of `folder` about the backups in previous/. Empty if there are none.
[[nodiscard]] std::string archive_hint(const std::string& folder);

[[nodiscard]] std::string backup_host_name();

} // namespace holdfast::cli
