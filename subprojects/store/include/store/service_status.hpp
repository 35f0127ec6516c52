// What the runner of a service reports to the daemon on its host.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::msg {

struct service_status {
  std::string name;
  std::string state;       ///< waiting, starting, running, stopping or stopped
  bool failing = false;    ///< the active role should avoid this member
  std::string error;       ///< the last one
  std::uint64_t fence = 0; ///< the fencing token while it holds the lock
  std::uint64_t restarts = 0;
  std::string config_prefix;
  std::uint64_t config_revision = 0;  ///< of the configuration in use; 0: not known
  std::uint64_t checked_revision = 0; ///< every change up to this one was applied or rejected
  std::string config_error;           ///< why the newest configuration, or a part of it, is not in use
  std::string where;                  ///< active or all; empty before 0.4.0
  std::string storage_error;          ///< why the runner cannot store what a successor needs

  bool operator==(const service_status&) const = default;
  static void fields(auto& self, auto&& map) {
    map("Name", self.name, "State", self.state, "Failing", self.failing, "Error", self.error);
    map("Fence", self.fence, "Restarts", self.restarts, "ConfigPrefix", self.config_prefix);
    map("ConfigRevision", self.config_revision, "CheckedRevision", self.checked_revision, "ConfigError",
        self.config_error);
    map("Where", self.where, "StorageError", self.storage_error);
  }
};

/// What a member's digest says about its services.
struct service_counts {
  std::uint32_t defined = 0;
  std::uint32_t single = 0;  ///< of them, with `where: active`
  std::uint32_t running = 0; ///< of those, whose program is starting or running

  bool operator==(const service_counts&) const = default;
  static void fields(auto& self, auto&& map) {
    map("Defined", self.defined, "Single", self.single, "Running", self.running);
  }
};

[[nodiscard]] inline service_counts count_services(const std::vector<service_status>& all) {
  service_counts out;
  for (const auto& one : all) {
    ++out.defined;
    if (one.where != "active")
      continue;
    ++out.single;
    if (one.state == "starting" || one.state == "running")
      ++out.running;
  }
  return out;
}

} // namespace holdfast::msg
