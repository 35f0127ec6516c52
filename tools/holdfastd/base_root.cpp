#include "tools/holdfastd/base_root.hpp"

#include "nodefiles/state_file.hpp"
#include "util/paths.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <initializer_list>
#include <system_error>

namespace holdfast::daemon {

base_layout layout_of(const settings& from) {
  // An absolute root: the daemon changes its working directory for nobody, but scripts it runs might.
  const auto root = util::directory_path(from.base_root).string();
  const auto at = [&](const char* name) { return root + (root.ends_with('/') ? "" : "/") + name; };
  base_layout out;
  out.root = root;
  const auto given_or = [&](const std::string& given, const char* name) {
    return given.empty() ? at(name) : util::directory_path(given).string();
  };
  out.wal = given_or(from.wal_root, "wal");
  out.raft = at("raft");
  out.job_logs = at("job-logs");
  out.plugins = given_or(from.plugin_root, "plugins");
  out.replace = at("replace");
  out.runner = at("runner");
  out.saas_content = at("saas-content");
  out.secrets = at("secrets");
  out.tftpboot = given_or(from.file_root, "tftpboot");
  out.ux = at("ux");
  return out;
}

namespace {

/// What releases up to 0.1.0 gave every folder.
constexpr mode_t earlier_mode = 0750;

/// The mode holds whatever the umask. A folder that is there keeps what its operator gave it.
std::string make(const std::string& path, mode_t mode) {
  std::error_code code;
  const bool made = ::mkdir(path.c_str(), mode) == 0;
  if (!made && errno != EEXIST)
    return "create directory " + path + ": " + std::generic_category().message(errno);
  if (made)
    return ::chmod(path.c_str(), mode) == 0 ? std::string()
                                            : "chmod " + path + ": " + std::generic_category().message(errno);
  if (!std::filesystem::is_directory(path, code))
    return "create directory " + path + ": " + std::generic_category().message(ENOTDIR);
  struct stat found = {};
  constexpr mode_t all_rights = 07777;
  if (::stat(path.c_str(), &found) == 0 && (found.st_mode & all_rights) == earlier_mode)
    static_cast<void>(::chmod(path.c_str(), mode)); // not ours: then it stays as it is
  return {};
}

/// Folders that the command line may put elsewhere.
std::string make_parents(std::initializer_list<const std::string*> paths) {
  std::error_code code;
  for (const auto* path : paths) {
    std::filesystem::path parent;
    for (const auto& part : std::filesystem::path(*path).parent_path()) {
      parent /= part;
      // Whatever the umask, a TFTP server must be able to reach the file root.
      if (auto error = std::filesystem::exists(parent, code) ? "" : make(parent, 0755); !error.empty())
        return error;
    }
  }
  return {};
}

std::string create_file_root(const std::string& root) {
  if (auto error = make_parents({&root}); !error.empty())
    return error;
  for (const auto& path : {root, root + "/files", root + "/isos"}) {
    if (auto error = make(path, 0755); !error.empty())
      return error;
  }
  return cluster::sync_state_directory(cluster::real_files(), root);
}

/// As opposed to a wrong path or missing permissions.
bool has_failed_device(const std::string& directory) {
  const net::unique_fd probe(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  return !probe.valid() && (errno == EIO || errno == ENOTCONN || errno == ESTALE || errno == EUCLEAN);
}

} // namespace

std::string create_layout(const base_layout& layout) {
  constexpr mode_t entered = 0751; // other programs reach the tree, and list nothing
  constexpr mode_t closed = 0700;
  if (auto error = make_parents({&layout.root}); !error.empty())
    return error;
  if (auto error = make(layout.root, entered); !error.empty())
    return error;
  if (auto error = make_parents({&layout.wal, &layout.plugins}); !error.empty())
    return error;
  for (const auto* path : {&layout.job_logs, &layout.plugins, &layout.replace, &layout.runner,
                           &layout.saas_content, &layout.ux, &layout.wal, &layout.raft, &layout.secrets}) {
    if (auto error = make(*path, closed); !error.empty())
      return error;
  }
  // The member can vote and relay without its file root. `transfer` reports the failure, and opens the root when it returns.
  if (auto error = create_file_root(layout.tftpboot); !error.empty() && !has_failed_device(layout.tftpboot))
    return error;
  return cluster::sync_state_directory(cluster::real_files(), layout.root);
}

} // namespace holdfast::daemon
