#include "nodefiles/log_backup.hpp"

#include <array>
#include <filesystem>
#include <optional>
#include <system_error>
#include <vector>

namespace holdfast::cluster {

namespace {

namespace fs = std::filesystem;

io_error io_failure(const fs::path& what, const std::error_code& why) {
  return what.string() + ": " + why.message();
}

std::array<fs::path, 2> places(const fs::path& wal, const fs::path& backup) {
  return {backup / "wal", wal / ("backup-" + backup.filename().string())};
}

fs::path part_of(fs::path place) {
  return place += ".part";
}

std::optional<fs::path> first_there(const std::array<fs::path, 2>& paths) {
  std::error_code ignored;
  for (const auto& path : paths) {
    if (fs::exists(path, ignored))
      return path;
  }
  return std::nullopt;
}

/// No folders: lost+found stays where it is, and so do other backups.
std::vector<fs::path> files_in(const fs::path& folder, std::error_code& error) {
  std::vector<fs::path> out;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->is_regular_file(error))
      out.push_back(at->path());
  }
  return out;
}

io_error remove_files(const fs::path& folder) {
  std::error_code error;
  for (const auto& file : files_in(folder, error)) {
    if (!fs::remove(file, error))
      return io_failure(file, error);
  }
  return error ? io_failure(folder, error) : sync_state_directory(real_files(), folder.string());
}

io_error rename_durably(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::rename(from, to, error);
  return error ? io_failure(from, error) : sync_state_directory(real_files(), to.parent_path().string());
}

} // namespace

io_error move_files(const std::string& from, const std::string& to) {
  std::error_code error;
  for (const auto& file : files_in(from, error)) {
    fs::rename(file, fs::path(to) / file.filename(), error);
    if (error)
      return io_failure(file, error);
  }
  if (error)
    return io_failure(from, error);
  if (auto why = sync_state_directory(real_files(), to); !why.empty())
    return why;
  return sync_state_directory(real_files(), from);
}

bool log_is_away(const std::string& wal, const std::string& backup) {
  const auto whole = places(wal, backup);
  return first_there(whole) || first_there({part_of(whole[0]), part_of(whole[1])});
}

io_error put_log_away(const std::string& wal, const std::string& backup) {
  const auto whole = places(wal, backup);
  if (first_there(whole))
    return {};
  auto part = first_there({part_of(whole[0]), part_of(whole[1])});
  if (!part) {
    part = part_of(whole[1]);
    std::error_code error;
    fs::create_directory(*part, error);
    if (error)
      return io_failure(*part, error);
    // An empty folder that cannot go there is on another file system.
    fs::rename(*part, part_of(whole[0]), error);
    if (!error)
      part = part_of(whole[0]);
  }
  if (auto why = move_files(wal, part->string()); !why.empty())
    return why;
  return rename_durably(*part, fs::path(*part).replace_extension());
}

io_error bring_log_back(const std::string& wal, const std::string& backup) {
  const auto whole = places(wal, backup);
  if (const auto kept = first_there(whole)) {
    if (auto why = remove_files(wal); !why.empty())
      return why;
    if (auto why = rename_durably(*kept, part_of(*kept)); !why.empty())
      return why;
  }
  const auto part = first_there({part_of(whole[0]), part_of(whole[1])});
  if (!part)
    return {};
  if (auto why = move_files(part->string(), wal); !why.empty())
    return why;
  std::error_code error;
  fs::remove(*part, error);
  return error ? io_failure(*part, error) : sync_state_directory(real_files(), part->parent_path().string());
}

std::string log_backup_elsewhere(const std::string& wal, const std::string& backup) {
  const auto place = places(wal, backup)[1];
  const auto there = first_there({place, part_of(place)});
  return there ? there->string() : std::string();
}

io_error delete_log_backup(const std::string& wal, const std::string& backup) {
  std::error_code error;
  for (const auto& place : places(wal, backup)) {
    fs::remove_all(place, error);
    if (error)
      return io_failure(place, error);
  }
  return {};
}

} // namespace holdfast::cluster
