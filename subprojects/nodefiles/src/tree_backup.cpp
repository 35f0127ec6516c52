#include "nodefiles/tree_backup.hpp"
#include "util/paths.hpp"

#include <array>
#include <chrono>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

namespace holdfast::cluster {

namespace {

namespace fs = std::filesystem;

constexpr std::array<const char*, 2> tree_folders{"files", "isos"};
/// A server that uses the tree touches its mark every minute.
constexpr auto owner_gone = std::chrono::minutes(3);

std::array<fs::path, 2> tree_places(const fs::path& tree, const fs::path& backup) {
  return {backup / "tree", tree / ".holdfast" / "backup" / backup.filename()};
}

io_error tree_failure(const fs::path& what, const std::error_code& why) {
  return what.string() + ": " + why.message();
}

bool is_shared_tree(const fs::path& tree) {
  std::error_code error;
  int owners = 0;
  for (fs::directory_iterator at(tree / ".holdfast" / "owners", error), end; !error && at != end;
       at.increment(error)) {
    std::error_code gone;
    const auto touched = at->last_write_time(gone);
    owners += !gone && fs::file_time_type::clock::now() - touched < owner_gone ? 1 : 0;
  }
  return owners > 1;
}

io_error make_tree_folder(const fs::path& folder, fs::perms mode) {
  std::error_code error;
  fs::create_directories(folder, error);
  if (!error)
    fs::permissions(folder, mode, error);
  return error ? tree_failure(folder, error) : io_error{};
}

/// A symbolic link or mount point is the operator's layout and must stay, also one further down. The files in it are then
/// reconciled like any others.
bool has_fixed_location(const fs::path& folder) {
  const auto is_mount = [](const fs::path& path) {
    struct statx found {};
    return ::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &found) == 0 &&
           (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
  };
  std::error_code error;
  bool fixed = fs::is_symlink(folder, error) || is_mount(folder);
  for (fs::recursive_directory_iterator at(folder, error), end; !fixed && !error && at != end;
       at.increment(error))
    fixed = is_mount(at->path());
  return fixed;
}

/// Copies a folder that cannot be moved. Its name appears only when the copy is complete.
io_error copy_folder_away(const fs::path& from, const fs::path& place) {
  if (auto why = make_tree_folder(place, fs::perms::owner_all); !why.empty())
    return why;
  const auto partial = place / "partial";
  std::error_code error;
  fs::remove_all(partial, error);
  fs::create_directory(partial, error);
  for (fs::recursive_directory_iterator at(from, fs::directory_options::skip_permission_denied, error), end;
       !error && at != end;) {
    const auto to = partial / at->path().lexically_relative(from);
    if (fs::is_directory(at->symlink_status(error)))
      fs::create_directory(to, error);
    else if (fs::is_regular_file(at->symlink_status(error)) && ::link(at->path().c_str(), to.c_str()) != 0)
      fs::copy_file(at->path(), to, error);
    if (!error)
      at.increment(error);
  }
  if (!error)
    fs::rename(partial, place / from.filename(), error);
  std::error_code ignored;
  fs::remove_all(partial, ignored);
  return error ? tree_failure(from, error) : sync_state_directory(real_files(), place.string());
}

/// Into the first place that is on the same file system.
io_error put_folder_away(const fs::path& from, const std::array<fs::path, 2>& places) {
  std::error_code error;
  for (const auto& place : places) {
    if (auto why = make_tree_folder(place, fs::perms::owner_all); !why.empty())
      return why;
    fs::rename(from, place / from.filename(), error);
    if (!error)
      return sync_state_directory(real_files(), place.string());
    if (error != std::errc::cross_device_link)
      break;
  }
  return tree_failure(from, error);
}

} // namespace

io_error put_tree_away(const std::string& tree, const std::string& backup) {
  if (tree.empty() || is_shared_tree(tree))
    return {};
  const auto places = tree_places(tree, backup);
  std::error_code ignored;
  for (const char* name : tree_folders) {
    const auto from = fs::path(tree) / name;
    if (fs::exists(places[0] / name, ignored) || fs::exists(places[1] / name, ignored) ||
        util::is_unused_directory(from))
      continue;
    if (has_fixed_location(from)) {
      if (auto why = copy_folder_away(from, places[1]); !why.empty())
        return why;
      continue;
    }
    if (auto why = put_folder_away(from, places); !why.empty())
      return why;
    constexpr auto for_all = fs::perms::owner_all | fs::perms::group_read | fs::perms::group_exec |
                             fs::perms::others_read | fs::perms::others_exec;
    if (auto why = make_tree_folder(from, for_all); !why.empty())
      return why;
  }
  return sync_state_directory(real_files(), tree);
}

io_error bring_tree_back(const std::string& tree, const std::string& backup) {
  if (tree.empty())
    return {};
  std::error_code error;
  for (const auto& place : tree_places(tree, backup)) {
    for (const char* name : tree_folders) {
      const auto to = fs::path(tree) / name;
      if (!fs::exists(place / name, error) || has_fixed_location(to))
        continue;
      fs::remove_all(to, error);
      if (!error)
        fs::rename(place / name, to, error);
      if (error)
        return tree_failure(to, error);
    }
    fs::remove(place, error); // when it is empty
  }
  return sync_state_directory(real_files(), tree);
}

io_error delete_tree_backup(const std::string& tree, const std::string& backup) {
  if (tree.empty())
    return {};
  const auto place = tree_places(tree, backup)[1];
  std::error_code error;
  fs::remove_all(place, error);
  return error ? tree_failure(place, error) : io_error{};
}

} // namespace holdfast::cluster
