#include "tools/backup/backup_archive.hpp"

#include "crypto/random.hpp"
#include "nodefiles/state_file.hpp"
#include "tools/backup/backup_folder.hpp"
#include "util/values.hpp"

#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <filesystem>
#include <functional>
#include <set>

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

} // namespace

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
