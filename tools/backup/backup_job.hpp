// `holdfast backup run` as a whole: chooses the credentials, decides whether a timer has work, runs the backup and its hooks,
// and then reports the outcome. Blocking.
#pragma once

#include "tools/backup/backup_work.hpp"

#include <vector>

namespace holdfast::cli {

struct backup_job_options {
  backup_wish wish; ///< run_backup_job() sets its functions, except `show`
  settings config;  ///< its endpoints are the sources
  std::function<std::shared_ptr<transport>()> make_transport;
  std::string token_file;
  bool builtin_account = false;
  bool if_named = false;
  std::string hooks; ///< empty: none
  bool hooks_to_stderr = false;
  std::string name;                ///< empty: the default
  std::chrono::seconds max_age{0}; ///< 0: the default, which for --once is not to be expected again
  bool every_member = false;
  std::string public_key; ///< the recovery key that the source is to have; empty: any or none

  [[nodiscard]] bool is_timer() const { return if_named || every_member; }
};

void run_backup_job(backup_job_options options, std::ostream& out);

} // namespace holdfast::cli
