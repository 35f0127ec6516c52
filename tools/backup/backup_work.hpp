// The verbs of `holdfast backup` and `holdfast restore`. Each blocks until it is done, prints what a person needs to know, and
// throws failure. Requirements: SYN-15, B-11, C-27.
#pragma once

#include "tools/backup/backup_folder.hpp"
#include "tools/backup/source_position.hpp"
#include "tools/client/session.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <iosfwd>
#include <memory>
#include <string>

namespace holdfast::cli {

/// person::show; null: no progress is shown.
using progress_sink = std::function<void(const std::string& line)>;

struct backup_wish {
  std::string folder;
  /// Connects to one of the servers that were named: a higher turn means the next one. Any thread.
  std::function<std::unique_ptr<session>(std::size_t turn)> connect;
  bool once = false;                 ///< end when everything is there
  std::chrono::milliseconds keep{0}; ///< 0: everything
  std::size_t sources = 1;           ///< how many servers `connect` cycles through
  /// As `connect`, but with a time limit and no retries. Null: `connect` is used.
  std::function<std::unique_ptr<session>(std::size_t turn)> probe{};
  bool allow_stale = false; ///< accept a source that cannot confirm that it is current
  progress_sink show{};
  bool auto_archive = false; ///< the backup of another cluster may be moved aside (backup_archive.hpp)
  /// Without `once`: called often, with what keeps the backup from being current, or with nothing. May be null.
  std::function<void(const std::string& error)> report{};
  bool timer = false; ///< the source is whatever node runs on this host
  /// Called with the first position of each connection. True: it has changed the source, which is asked again. May be null.
  std::function<bool(session& source, const source_position& position)> prepare{};
};
/// Without `once` it ends only when the folder cannot be written or the credentials are refused.
void run_backup(const backup_wish& wish, std::ostream& out);

/// Every checksum, every base against the log before it, every state hash, every file's digest.
void verify_backup(const std::string& folder, std::ostream& out);
void verify_backup(const std::string& folder, std::ostream& out, const progress_sink& show);

/// A row for each range of indexes, by branch. Checks that files exist, but not their digests.
[[nodiscard]] document list_backup(const std::string& folder);

struct restore_wish {
  std::string folder;
  restore_target to;
  std::string base_root; ///< must not exist, or be empty
  bool dry_run = false;
  bool partial = false;       ///< restore what is there, and list what is not
  std::string recovery_key{}; ///< path of the key file
  progress_sink show{};
  std::string expected_ca{}; ///< path of a file that clients trust; the backup's API CA must be in it
  bool trial = false;        ///< without the API CA and the installed certificate, and no successor of the cluster
};
/// What is written stands alone: a new ConsensusID, cluster id, secrets and roots; no `_cluster`.
void restore_backup(const restore_wish& wish, std::ostream& out);

} // namespace holdfast::cli
