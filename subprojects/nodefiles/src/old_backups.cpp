#include "nodefiles/old_backups.hpp"

#include "nodefiles/log_backup.hpp"
#include "nodefiles/tree_backup.hpp"
#include "util/log_line.hpp"

#include <wal/meta_pair.hpp>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <system_error>

namespace holdfast::cluster {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view days_name = "days";

std::uint64_t read_days(const fs::path& backup) {
  io_error ignored;
  const auto text = read_state_file(real_files(), (backup / days_name).string(), 32, ignored).value_or("");
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

old_backup look_at(const fs::path& backup, const std::string& wal) {
  old_backup out{backup.filename().string(), {}, read_days(backup), false};
  if (const auto meta = wal::read_meta(wal::posix_file_system(), (backup / "raft").string()))
    out.cluster_id = meta->cluster_id;
  else
    out.empty = meta.failure().kind == wal::error_kind::not_found && !log_is_away(wal, backup.string());
  return out;
}

std::uint64_t bytes_below(const fs::path& folder) {
  std::uint64_t out = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    std::error_code gone;
    if (const auto size = at->is_regular_file(gone) ? at->file_size(gone) : 0; !gone)
      out += size;
  }
  return out;
}

/// The metadata go last: as long as they are there the next call decides as this one did.
io_error delete_backup(const fs::path& backup, const backup_sweep& how) {
  if (auto why = delete_log_backup(how.wal, backup.string()); !why.empty())
    return why;
  if (auto why = delete_tree_backup(how.tree, backup.string()); !why.empty())
    return why;
  std::error_code error;
  std::vector<fs::path> others;
  for (fs::directory_iterator at(backup, error), end; !error && at != end; at.increment(error)) {
    if (at->path().filename() != "raft")
      others.push_back(at->path());
  }
  others.push_back(backup);
  for (const auto& path : others) {
    if (!error)
      fs::remove_all(path, error);
  }
  return error ? backup.string() + ": " + error.message() : io_error{};
}

} // namespace

std::vector<std::string> spent_backups(std::vector<old_backup> all, std::string_view own_cluster) {
  std::sort(all.begin(), all.end(), [](const old_backup& a, const old_backup& b) {
    return a.days != b.days ? a.days < b.days : a.name > b.name;
  });
  std::vector<std::string> out;
  bool kept = false;
  for (const auto& one : all) {
    if (one.empty || one.cluster_id == own_cluster || kept || one.days >= backup_days)
      out.push_back(one.name);
    else
      kept = true;
  }
  return out;
}

backups_left sweep_backups(const backup_sweep& how) {
  backups_left out;
  const fs::path folder = fs::path(how.root) / "backup";
  std::vector<old_backup> all;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->is_directory(error))
      all.push_back(look_at(at->path(), how.wal));
  }
  const auto spent = how.votes ? spent_backups(all, how.own_cluster) : std::vector<std::string>{};
  for (auto& one : all) {
    const auto path = folder / one.name;
    if (std::find(spent.begin(), spent.end(), one.name) != spent.end()) {
      auto why = delete_backup(path, how);
      if (why.empty()) {
        msg::log_line("backup_deleted").with("path", path.string()).with("days", one.days).info();
        continue;
      }
      out.error = out.error.empty() ? std::move(why) : std::move(out.error);
    } else if (how.votes && how.another_day) {
      auto why =
          write_atomically(real_files(), path.string(), std::string(days_name), std::to_string(one.days + 1));
      out.error = out.error.empty() ? std::move(why) : std::move(out.error);
    }
    out.bytes += bytes_below(path);
    if (const auto elsewhere = log_backup_elsewhere(how.wal, path.string()); !elsewhere.empty())
      out.bytes += bytes_below(elsewhere);
  }
  return out;
}

} // namespace holdfast::cluster
