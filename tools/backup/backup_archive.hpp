// Keeps the backup of an earlier cluster when a folder starts again, as after a restore:
//
//   name             identifies this backup among all others, such as 20270131T120000Z-server-1-3fa2
//   previous/<name>/ an earlier backup, complete in itself. Nothing writes to it or expires it
//   previous/.moving the backup that is being moved there
//
// Blocking. Failures are folder_failure.
#pragma once

#include <string>

namespace holdfast::cli {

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
