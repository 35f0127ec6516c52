#include "tools/holdfastd/start/start_conditions.hpp"

#include "net/address.hpp"
#include "nodefiles/state_file.hpp"
#include "tools/holdfastd/start/stored_addresses.hpp"
#include "util/file_systems.hpp"
#include "util/paths.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <mntent.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <iomanip>
#include <memory>
#include <set>
#include <sstream>

namespace holdfast::daemon {

namespace {

namespace fs = std::filesystem;

constexpr off_t probe_bytes_each = off_t{384} << 10;
constexpr const char* start_reserve_name = "/start-reserve";

msg::fatal_report temporary_failure(std::string what, std::string advice) {
  return {msg::exit_code::failed, std::move(what), std::move(advice), true};
}

std::vector<std::string> data_directories(const base_layout& layout) {
  return {layout.root, layout.wal, layout.tftpboot, layout.tftpboot + "/files", layout.tftpboot + "/isos"};
}

enum class mount_kind : std::uint8_t { none, bind, device };

/// systemd bind-mounts each writable path onto itself, so a bind mount does not prove that a disk is there.
mount_kind mount_at(const fs::path& path) {
  struct statx own {};
  struct statx parent {};
  if (::statx(AT_FDCWD, path.c_str(), 0, 0, &own) != 0 ||
      ::statx(AT_FDCWD, path.parent_path().c_str(), 0, 0, &parent) != 0)
    return mount_kind::none;
  if (own.stx_dev_major != parent.stx_dev_major || own.stx_dev_minor != parent.stx_dev_minor)
    return mount_kind::device;
  return (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 ? mount_kind::bind : mount_kind::none;
}

/// The path and its parents, without "/".
std::vector<fs::path> with_parents(fs::path path) {
  std::vector<fs::path> out;
  for (; path.has_relative_path(); path = path.parent_path())
    out.push_back(path);
  return out;
}

fs::path resolved(const fs::path& path) {
  std::error_code error;
  const auto out = fs::weakly_canonical(path, error);
  return error ? path : out;
}

/// An entry of /etc/fstab at or above the directory that is not mounted.
std::optional<fs::path> unmounted_fstab_entry(const fs::path& directory) {
  const std::unique_ptr<FILE, int (*)(FILE*)> table(::setmntent("/etc/fstab", "re"), ::endmntent);
  const auto above = with_parents(resolved(directory));
  while (const auto* entry = table ? ::getmntent(table.get()) : nullptr) {
    if (entry->mnt_dir[0] != '/' || ::hasmntopt(entry, "noauto") != nullptr)
      continue;
    auto target = resolved(util::directory_path(entry->mnt_dir));
    const bool bind = ::hasmntopt(entry, "bind") != nullptr || ::hasmntopt(entry, "rbind") != nullptr;
    if (std::ranges::count(above, target) > 0 &&
        mount_at(target) < (bind ? mount_kind::bind : mount_kind::device))
      return target;
  }
  return std::nullopt;
}

std::optional<fs::path> unmounted_since_last_start(const base_layout& layout, const std::string& directory) {
  std::ifstream recorded(layout.raft + "/mounts");
  std::string type;
  for (fs::path user, target; recorded >> type >> target >> user;) {
    if (user == directory && mount_at(target) < (type == "bind" ? mount_kind::bind : mount_kind::device))
      return target;
  }
  return std::nullopt;
}

/// Allocates what a start writes. Unlike statvfs, this also meets quotas and the system's limit on open files.
std::optional<msg::fatal_report> resource_shortage(fs::path directory, off_t bytes_each) {
  constexpr unsigned files = 4;
  for (std::error_code ignored; directory.has_relative_path() && !fs::exists(directory, ignored);)
    directory = directory.parent_path();
  std::vector<net::unique_fd> probes;
  int error = 0;
  while (error == 0 && probes.size() < files) {
    net::unique_fd probe(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
    error = probe.valid() && (bytes_each == 0 || ::fallocate(probe.get(), 0, 0, bytes_each) == 0) ? 0 : errno;
    probes.push_back(std::move(probe));
  }
  const auto what =
      "cannot create files in " + directory.string() + ": " + std::generic_category().message(error);
  if (error == ENOSPC || error == EDQUOT)
    return temporary_failure(what, "free disk space or inodes there");
  if (error == EMFILE || error == ENFILE)
    return temporary_failure(what, "raise the limit on open files");
  if (error == EROFS)
    return temporary_failure(
        what, "mount it for writing; under systemd, also add it to ReadWritePaths= and restart");
  return std::nullopt;
}

/// False if there was none.
bool release_start_reserve(const base_layout& layout) {
  const auto path = layout.root + start_reserve_name;
  // XFS frees the blocks of a deleted file in the background, but those of a truncated one at once.
  if (const int file = ::open(path.c_str(), O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC); file >= 0)
    ::close(file);
  if (::unlink(path.c_str()) != 0)
    return false;
  util::collect_freed_space(layout.root);
  return true;
}

} // namespace

void keep_start_reserve(const base_layout& layout) {
  constexpr off_t step = off_t{128} << 10;
  const bool copies = util::copies_on_write(util::file_system_type(layout.root));
  const auto bytes = off_t{copies ? 6 : 2} << 20;
  // With copy on write, the log has no other space for its next entry.
  if (std::error_code unknown; copies && fs::space(layout.root, unknown).available < std::uintmax_t{32} << 20)
    return;
  const net::unique_fd file(
      ::open((layout.root + start_reserve_name).c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  struct stat found {};
  if (!file.valid() || ::fstat(file.get(), &found) != 0)
    return;
  for (auto size = found.st_size; size < bytes && ::fallocate(file.get(), 0, size, step) == 0;)
    size += step;
}

std::optional<msg::fatal_report> missing_mount(const base_layout& layout) {
  for (const auto& directory : data_directories(layout)) {
    if (!util::is_unused_directory(directory))
      continue;
    for (const auto& path : with_parents(directory)) {
      if (std::error_code ignored; fs::is_symlink(path, ignored) && !fs::exists(path, ignored))
        return temporary_failure("the target of the symbolic link " + path.string() + " does not exist",
                                 "mount or create it");
    }
    if (const auto target = unmounted_fstab_entry(directory))
      return temporary_failure(target->string() + " is not mounted",
                               "mount it, or remove it from /etc/fstab");
    if (const auto target = unmounted_since_last_start(layout, directory))
      return temporary_failure(target->string() + " is not mounted",
                               "mount it; if that disk is gone permanently, delete " + layout.raft +
                                   "/mounts");
  }
  return std::nullopt;
}

std::optional<msg::fatal_report> unmet_start_condition(const settings& settings, const base_layout& layout) {
  if (auto mount = missing_mount(layout))
    return mount;
  // A log that exists opens without free space, and a snapshot from the others may be what frees some.
  const off_t log_bytes_each = util::is_unused_directory(layout.wal) ? probe_bytes_each : 0;
  for (const auto& [directory, bytes_each] :
       {std::pair(layout.root, probe_bytes_each), {layout.wal, log_bytes_each}}) {
    auto shortage = resource_shortage(directory, bytes_each);
    if (shortage && release_start_reserve(layout))
      shortage = resource_shortage(directory, bytes_each);
    if (shortage)
      return shortage;
  }
  const auto listen = addresses_for(settings, state_at_start(settings));
  for (const auto& ip : {listen.api, listen.metrics}) {
    if (!ip.empty() && !net::can_bind(ip))
      return temporary_failure("the listen address " + ip + " is not on any interface of this host",
                               "bring the address up, run holdfast ha renumber, or correct --listen or "
                               "--metrics-listen and restart");
  }
  return std::nullopt;
}

std::string record_mounts(const base_layout& layout) {
  std::set<fs::path> seen;
  std::ostringstream lines;
  for (const auto& directory : data_directories(layout)) {
    for (const auto& path : with_parents(resolved(directory))) {
      const auto type = seen.insert(path).second ? mount_at(path) : mount_kind::none;
      if (type != mount_kind::none && directory != layout.root)
        lines << (type == mount_kind::bind ? "bind " : "device ") << path << ' ' << std::quoted(directory)
              << '\n';
    }
  }
  auto& files = cluster::real_files();
  return lines.view().empty() ? cluster::remove_state_file(files, layout.raft + "/mounts")
                              : cluster::write_atomically(files, layout.raft, "mounts", lines.view());
}

} // namespace holdfast::daemon
