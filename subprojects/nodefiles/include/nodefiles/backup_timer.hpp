// The files through which the daemon and the backup timer of one host communicate. They need neither a quorum nor a login.
// They are in backup-timer/ of the base root, the only part of it that the timer's unit can write:
//
//   account.json  {"Token", "Fingerprints"}, from the daemon; mode 0600
//   enabled       Unix time at which the daemon first saw the timer enabled
//   last-failure  exists while the last run has failed; holds the reason. The packaged units also create and remove it
//
// All functions take the base root and block.
#pragma once

#include "nodefiles/state_file.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::cluster {

struct backup_account {
  std::string token{};                     ///< secret; valid only at this daemon, until it exits
  std::vector<std::string> fingerprints{}; ///< of the certificates that the daemon presents

  static void fields(auto& self, auto&& map) { map("Token", self.token, "Fingerprints", self.fingerprints); }
  bool operator==(const backup_account&) const = default;
};

/// Writes only if the file differs.
[[nodiscard]] io_error save_backup_account(const std::string& root, const backup_account& account);
/// Empty if the file is missing, invalid or not readable by this user.
[[nodiscard]] backup_account load_backup_account(const std::string& root);

/// Records why a run failed, or with an empty `failure` that it succeeded. Does nothing without backup-timer/.
[[nodiscard]] io_error save_backup_outcome(const std::string& root, const std::string& failure);

/// Both texts are empty if nothing is wrong, and stay the same while the problem does.
struct timer_problems {
  std::string failed;
  std::string overdue;
};
/// For the daemon. `system_root` is the prefix of /etc. `age_s` is that of the cluster's last timer backup, if it has one.
/// Disabling the timer discards its last failure.
[[nodiscard]] timer_problems check_backup_timer(const std::string& root,
                                                const std::filesystem::path& system_root,
                                                std::optional<std::uint64_t> age_s, std::uint64_t now_s);

} // namespace holdfast::cluster
