// What an operator wants done with a backup once it is whole, such as to copy it to another site.
// Requirements: B-11.
#pragma once

#include <string>

namespace holdfast::cli {

/// Runs the programs in `hooks` one after the other, in the order of their names, each with `folder` as its one argument. Hidden
/// files, and what editors and dpkg leave (`x~`, `x.dpkg-old`), are passed over; so is a directory that is not there. Blocks.
/// HOLDFAST_BACKUP_NAME holds backup_name(). Throws failure after the last one when any of them failed.
void run_backup_hooks(const std::string& hooks, const std::string& folder, bool output_to_stderr = false);

} // namespace holdfast::cli
