// What the threads of one runner share. Only `status` changes after the start.
#pragma once

#include "nodefiles/service_files.hpp"
#include "tools/runner/member_client.hpp"
#include "tools/runner/periodic_thread.hpp"
#include "tools/runner/service_definition.hpp"

namespace holdfast::cli {

struct service_context : loaded_service {
  std::string name;
  cluster::service_paths paths;
  std::string file_root;
  client_options client;
  synchronized_value<msg::service_status> status;
  /// What lease_sync put into `status` last, so that it withdraws no other error, also in a later run.
  std::string reported_lease_error{};
  std::mutex status_file_mutex{}; ///< guards the file and the next two members
  msg::service_status written_status{};
  std::chrono::steady_clock::time_point status_due{}; ///< when an unchanged status is written again

  /// The only directory of the runner that the program can write.
  [[nodiscard]] std::filesystem::path work_directory() const { return paths.runtime(name) / "work"; }
  [[nodiscard]] std::filesystem::path config_link() const { return paths.state(name) / "config"; }
  [[nodiscard]] bool serves_loaders() const {
    return definition.dnsmasq && !definition.dnsmasq->loaders.empty();
  }
  [[nodiscard]] std::filesystem::path tftp_root() const { return paths.runtime(name) / "tftp"; }

  /// Replaces {config}, {runtime}, {files} and, with loaders, {tftp}. Nothing is inherited from the runner's environment, which
  /// may hold credentials. Throws failure if another user could have replaced the program.
  [[nodiscard]] fence_options command(std::vector<std::string> words, const std::string& config) const;
  void log(const std::string& line) const;
  /// Sets a text of the status, and logs it if it is new.
  void report(std::string msg::service_status::*field, const std::string& message);
  /// Shows `status` to the daemon and the other runners, if it has changed or is due. Thread-safe.
  void write_status();
};

/// Also sets the mode of an existing directory.
void make_directory(const std::filesystem::path& path, uid_t owner, gid_t group, mode_t mode);
/// The file must not exist. Does not sync its directory.
void write_new_file(const std::filesystem::path& path, std::string_view content, uid_t owner, mode_t mode);

} // namespace holdfast::cli
