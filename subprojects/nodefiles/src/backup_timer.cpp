#include "nodefiles/backup_timer.hpp"

#include "util/json_fields.hpp"
#include "util/utf8_repair.hpp"
#include "util/values.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace holdfast::cluster {

namespace {

constexpr const char* timer_account_file = "account.json";
constexpr const char* timer_enabled_file = "enabled";
constexpr const char* timer_failure_file = "last-failure";
constexpr std::size_t longest_timer_file = 2000;

std::string timer_directory(const std::string& root) {
  return root + "/backup-timer";
}

std::string read_timer_file(const std::string& root, const char* name) {
  io_error ignored;
  return read_state_file(real_files(), timer_directory(root) + "/" + name, longest_timer_file, ignored)
      .value_or("");
}

bool has_directory_entry(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
}

/// Two runs of the packaged timer, or two days if the site may have changed its schedule.
std::chrono::hours timer_patience(const std::filesystem::path& units) {
  std::error_code absent;
  const bool changed = has_directory_entry(units / "holdfast-backup.timer") ||
                       (!std::filesystem::is_empty(units / "holdfast-backup.timer.d", absent) && !absent);
  return std::chrono::hours(changed ? 48 : 2);
}

/// Nothing if the timer is not enabled.
std::optional<std::uint64_t> timer_enabled_at(const std::string& root, const std::filesystem::path& units,
                                              std::uint64_t now_s) {
  const auto directory = timer_directory(root);
  const auto saved = json::decode<std::uint64_t>(read_timer_file(root, timer_enabled_file));
  if (!has_directory_entry(units / "timers.target.wants/holdfast-backup.timer")) {
    if (saved && save_backup_outcome(root, "").empty())
      remove_state_file(real_files(), directory + "/" + timer_enabled_file);
    return std::nullopt;
  }
  if (saved && *saved <= now_s)
    return saved;
  // If the time cannot be saved, the timer gets no grace period.
  return write_atomically(real_files(), directory, timer_enabled_file, std::to_string(now_s)).empty() ? now_s
                                                                                                      : 0;
}

} // namespace

io_error save_backup_account(const std::string& root, const backup_account& account) {
  if (load_backup_account(root) == account)
    return {};
  const auto directory = timer_directory(root);
  if (::mkdir(directory.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return "mkdir " + directory + ": " + std::generic_category().message(errno);
  return write_atomically(real_files(), directory, timer_account_file, json::encode(account));
}

backup_account load_backup_account(const std::string& root) {
  return json::decode<backup_account>(read_timer_file(root, timer_account_file)).value_or(backup_account{});
}

io_error save_backup_outcome(const std::string& root, const std::string& failure) {
  // Root may call this in a directory of the daemon's user, so it follows no link there.
  const int directory = ::open(timer_directory(root).c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (directory < 0)
    return {};
  bool saved = false;
  if (failure.empty()) {
    saved = ::unlinkat(directory, timer_failure_file, 0) == 0 || errno == ENOENT;
  } else {
    // Written in place: on a full disk, an empty file still reports the failure.
    constexpr mode_t readable = 0644;
    const int file = ::openat(directory, timer_failure_file,
                              O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, readable);
    saved = file >= 0 && ::fchmod(file, readable) == 0 &&
            ::write(file, failure.data(), std::min(failure.size(), longest_timer_file)) >= 0;
    if (file >= 0)
      ::close(file);
  }
  const int error = errno;
  ::close(directory);
  return saved ? io_error()
               : fmt::format("cannot update {}/{}: {}", timer_directory(root), timer_failure_file,
                             std::generic_category().message(error));
}

timer_problems check_backup_timer(const std::string& root, const std::filesystem::path& system_root,
                                  std::optional<std::uint64_t> age_s, std::uint64_t now_s) {
  const auto units = system_root / "etc/systemd/system";
  const auto enabled_s = timer_enabled_at(root, units, now_s);
  timer_problems out;
  if (has_directory_entry(timer_directory(root) + "/" + timer_failure_file)) {
    out.failed = util::trim(msg::as_utf8(read_timer_file(root, timer_failure_file)));
    if (out.failed.empty())
      out.failed = "no reason was recorded; the disk may be full";
  }
  if (!enabled_s)
    return out;
  const auto patience = timer_patience(units);
  if (std::chrono::seconds(std::min(now_s - *enabled_s, age_s.value_or(now_s))) >= patience)
    out.overdue = fmt::format("the backup timer is enabled, but has completed no backup for {} hours{}",
                              patience.count(), age_s ? "" : ", and none before");
  return out;
}

} // namespace holdfast::cluster
