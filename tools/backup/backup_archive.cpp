#include "tools/backup/backup_archive.hpp"

#include "crypto/random.hpp"
#include "nodefiles/state_file.hpp"
#include "tools/backup/backup_index.hpp"
#include "util/values.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <filesystem>
#include <functional>
#include <set>
#include <tuple>

namespace holdfast::cli {

namespace {

constexpr const char* archive_in_transit = "/previous/.moving";

void require_no_io_error(const cluster::io_error& error) {
  if (!error.empty())
    throw folder_failure{error};
}

bool fits_backup_name(unsigned char c) {
  return std::isalnum(c) != 0 || c == '-';
}

/// Makes root act as the owner of a folder, so that the owner can still write what is created there.
class acting_as_owner {
public:
  explicit acting_as_owner(const std::string& folder) {
    struct stat owner {};
    if (::stat(folder.c_str(), &owner) != 0)
      throw folder_failure{folder + " cannot be opened: " + std::generic_category().message(errno)};
    changed_ = ::geteuid() == 0 && owner.st_uid != 0;
    if (changed_ && (::setegid(owner.st_gid) != 0 || ::seteuid(owner.st_uid) != 0))
      throw folder_failure{"cannot act as the owner of " + folder + ": run the command as that user"};
  }
  ~acting_as_owner() {
    if (changed_ && ::seteuid(0) == 0)
      std::ignore = ::setegid(group_);
  }
  acting_as_owner(const acting_as_owner&) = delete;
  acting_as_owner& operator=(const acting_as_owner&) = delete;

private:
  gid_t group_ = ::getegid();
  bool changed_ = false;
};

} // namespace

folder_lock::folder_lock(const std::string& folder) {
  std::error_code error;
  if (std::filesystem::create_directories(folder, error)) // everything that the cluster holds will be in it
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
  handle_ = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (handle_ < 0)
    throw failure{folder + " cannot be opened"};
  if (::flock(handle_, LOCK_EX | LOCK_NB) == 0)
    return;
  ::close(handle_);
  throw folder_in_use{"another holdfast backup run writes into " + folder};
}

folder_lock::~folder_lock() {
  ::close(handle_);
}

std::string backup_host_name() {
  std::array<char, HOST_NAME_MAX + 1> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "unknown";
}

std::string backup_name(const std::string& folder) {
  cluster::io_error error;
  std::string name(util::trim(
      cluster::read_state_file(cluster::real_files(), folder + "/name", NAME_MAX, error).value_or("")));
  require_no_io_error(error);
  if (!name.empty() && std::ranges::all_of(name, fits_backup_name))
    return name;
  name = fmt::format("{:%Y%m%dT%H%M%SZ}-{}-{}", fmt::gmtime(std::time(nullptr)), backup_host_name(),
                     net::random_hex(2));
  std::ranges::replace_if(name, std::not_fn(fits_backup_name), '-');
  require_no_io_error(cluster::write_atomically(cluster::real_files(), folder, "name", name + "\n"));
  return name;
}

std::string archive_backup(const std::string& folder) {
  namespace fs = std::filesystem;
  const auto sync = [](const std::string& path) {
    require_no_io_error(cluster::sync_state_directory(cluster::real_files(), path));
  };
  const auto moving = folder + archive_in_transit;
  try {
    fs::create_directories(moving);
    sync(folder + "/previous");
    sync(folder);
    for (const auto* entry : {"/wal", "/backup.json", "/keys", "/content", "/name"}) {
      if (fs::exists(fs::symlink_status(folder + entry)))
        fs::rename(folder + entry, moving + entry);
    }
    sync(moving);
    sync(folder);
    auto target = folder + "/previous/" + backup_name(moving);
    while (fs::exists(target)) // the same backup was copied back into the folder
      target += "-again";
    fs::rename(moving, target);
    sync(folder + "/previous");
    return target;
  } catch (const fs::filesystem_error& error) {
    throw folder_failure{"cannot move the earlier backup into " + folder + "/previous: " + error.what()};
  }
}

std::string archive_on_request(const std::string& folder) {
  require_local_directory(folder);
  const acting_as_owner owner(folder);
  const folder_lock alone(folder);
  resume_archiving(folder);
  return load_backup_index(folder).record.runs.empty() ? std::string() : archive_backup(folder);
}

void resume_archiving(const std::string& folder) {
  if (std::error_code absent; std::filesystem::exists(folder + archive_in_transit, absent))
    archive_backup(folder);
}

std::string archive_hint(const std::string& folder) {
  std::set<std::string> names;
  std::error_code absent;
  for (const auto& entry : std::filesystem::directory_iterator(folder + "/previous", absent))
    names.insert(entry.path().filename());
  return names.empty() ? std::string()
                       : fmt::format("the backups of earlier clusters are in {}/previous: {}", folder,
                                     fmt::join(names, ", "));
}

} // namespace holdfast::cli
