// The tree of files on its way into a backup and back (ENR-04, ENR-05, ENR-11). Its folders files/ and isos/ move as they
// are, so the old names stay as links that keep their content; what .holdfast/ holds stays, and content that the cluster
// has too need not travel. They are in BACKUP/tree or, when that is on another file system, in
// TREE/.holdfast/backup/NAME. A call that was cut short is gone on with by the next one. Blocking.
#pragma once

#include "nodefiles/state_file.hpp"

#include <string>

namespace holdfast::cluster {

/// `tree`: folder with files/ and isos/; empty: this server keeps no files. `backup`: full path of the backup, which
/// exists. Does nothing when the tree is there already, or when another server uses it too (PRE-18).
[[nodiscard]] io_error put_tree_away(const std::string& tree, const std::string& backup);
/// What was drawn meanwhile goes. Nothing when the tree is not away. Before restore_backup(), which deletes the backup.
[[nodiscard]] io_error bring_tree_back(const std::string& tree, const std::string& backup);
/// What a backup that nobody needs any more has outside its own folder.
[[nodiscard]] io_error delete_tree_backup(const std::string& tree, const std::string& backup);

} // namespace holdfast::cluster
