// The order of the services on one host. Their runners see each other through their status files.
#pragma once

#include "nodefiles/service_files.hpp"
#include "tools/runner/service_definition.hpp"

namespace holdfast::cli {

using service_map = std::map<std::string, service_definition>;

/// Leaves out files that cannot be read; their own runners report them.
[[nodiscard]] service_map read_service_files(const std::filesystem::path& directory);
/// Throws failure if `name` would wait forever. Pure.
void require_valid_order(const service_map& all, const std::string& name);

/// The first service in `after` that does not run on this host; empty if all do.
[[nodiscard]] std::string missing_predecessor(const cluster::service_paths& paths,
                                              const service_definition& service);

/// Tells a stopping service how long to wait for those that come after it.
class stop_order {
public:
  /// `role_lost`: all `where: active` services are about to stop. Otherwise this runner was told to exit, and the others are
  /// stopping only if they got the same signal, as at a shutdown.
  stop_order(const cluster::service_paths& paths, const std::string& name, bool role_lost);
  /// Empty once this service may stop.
  [[nodiscard]] std::string waits_for();

private:
  cluster::service_monitor monitor_;
  std::map<std::string, boot_time>
      begins_by_;                   ///< of each later service: when it will have begun to stop, if it does
  boot_time deadline_ = boot_now(); ///< in case the files were edited into a cycle
};

} // namespace holdfast::cli
