#include "tools/backup/backup_archive.hpp"

#include "crypto/random.hpp"
#include "nodefiles/state_file.hpp"
#include "store/cluster_records.hpp"
#include "tools/backup/backup_index.hpp"
#include "tools/backup/log_replay.hpp"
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

/// The log has another id on each node of a pair and after `ha recover`, so the nodes identify it too.
std::vector<std::string> subject_ids(const backup_record& record, const msg::object_view* state) {
  std::vector<std::string> ids{record.cluster_id, record.source, record.epoch.node};
  if (state != nullptr) {
    state->scan(msg::cluster_prefix, {}, [&ids](std::string_view key, const msg::object_ref&) {
      if (key.starts_with(msg::standby_keys) || key.starts_with(msg::member_key("")))
        ids.emplace_back(key.substr(key.find('/') + 1));
      return true;
    });
  }
  std::ranges::sort(ids);
  ids.erase(std::ranges::unique(ids).begin(), ids.end());
  std::erase(ids, "");
  return ids;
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

backup_subject read_backup_subject(const std::string& folder) {
  const auto record = require_backup_index(folder).record;
  const auto last = replay_run(run_path(folder, head_run(record)->number), {});
  // No entry is as early as time 0, so this stops at the first one that has a time.
  const auto first = replay_run(run_path(folder, record.runs.front().number), {std::nullopt, 0});
  backup_subject out{.ids = subject_ids(record, last.state.get()), .first_ms = first.next_time_ms};
  if (!last.state)
    return out;
  if (const auto global = msg::read_cluster_facts(*last.state).global) {
    out.ha_id = global->ha_id;
    out.virt_addr = global->virt_addr;
  } else {
    out.lone_node = record.source;
  }
  return out;
}

bool may_archive(const backup_subject& earlier, const backup_successor& source, bool timer) {
  if (!earlier.lone_node.empty() && earlier.lone_node == source.node) // it has joined a cluster
    return true;
  if (source.origin) {
    const auto& ids = source.origin->ids;
    const bool is_ancestor = std::ranges::find_first_of(ids, earlier.ids) != ids.end();
    // What began after the restored state is the empty cluster that the restore has replaced, or an earlier attempt.
    if (is_ancestor || earlier.first_ms > source.origin->point_ms)
      return true;
  }
  // A cluster that forms again by itself has the same address, and the same name if that is set.
  const auto same = [](const std::string& one, const std::string& other) {
    return !one.empty() && one == other;
  };
  return !timer && !same(earlier.ha_id, source.ha_id) && !same(earlier.virt_addr, source.virt_addr);
}

msg::restore_origin make_restore_origin(const backup_record& record, const msg::object_view& state,
                                        std::uint64_t point_ms, std::uint64_t now_ms) {
  constexpr std::size_t most_ids = 256;
  auto ids = subject_ids(record, &state);
  if (const auto before = msg::read_restore_origin(state))
    ids.insert(ids.end(), before->ids.begin(), before->ids.end());
  ids.resize(std::min(ids.size(), most_ids));
  return {std::move(ids), point_ms, now_ms};
}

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
