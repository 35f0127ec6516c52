// A node's log on its way into a backup and back (ENR-04, ENR-11). The files move, never their folder, which
// may be a mount point (--wal-root), and never to another file system. They are in BACKUP/wal or, when that
// is on another one, in WAL/backup-NAME; while the name ends in .part, some are still, or again, in the log's
// own folder. A call that was cut short is gone on with by the next one. Blocking.
#pragma once

#include "nodefiles/state_file.hpp"

#include <string>

namespace holdfast::cluster {

/// Moves the files of one folder into another of the same file system, durably; folders stay.
[[nodiscard]] io_error move_files(const std::string& from, const std::string& to);

/// `wal`: folder of the log, `backup`: full path of the backup, which exists. Nothing when it is there
/// already.
[[nodiscard]] io_error put_log_away(const std::string& wal, const std::string& backup);
/// Whether put_log_away was called, and the log not brought back whole since.
[[nodiscard]] bool log_is_away(const std::string& wal, const std::string& backup);
/// What was written meanwhile goes. Nothing when the log is not away.
[[nodiscard]] io_error bring_log_back(const std::string& wal, const std::string& backup);
/// Where a log is that is away but not below its backup; empty: there is none.
[[nodiscard]] std::string log_backup_elsewhere(const std::string& wal, const std::string& backup);
/// The log of a backup that nobody needs any more, wherever it is.
[[nodiscard]] io_error delete_log_backup(const std::string& wal, const std::string& backup);

} // namespace holdfast::cluster
