// The files through which runners and the daemon of one host communicate. They work without a quorum, and no API client can
// forge them. Blocking.
#pragma once

#include "store/service_status.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <string_view>
#include <vector>

namespace holdfast::cluster {

struct service_paths {
  std::filesystem::path root = "/";

  [[nodiscard]] std::filesystem::path definitions() const { return root / "etc/holdfast/services"; }
  [[nodiscard]] std::filesystem::path definition(const std::string& name) const {
    return definitions() / (name + ".yaml");
  }
  [[nodiscard]] std::filesystem::path runtime(const std::string& name) const {
    return root / "run/holdfast-run" / name;
  }
  [[nodiscard]] std::filesystem::path state(const std::string& name) const {
    return root / "var/lib/holdfast-run" / name;
  }
};

/// 1 to 64 letters, digits, '-' and '_', so that it needs no escaping in a path, a key or a systemd unit.
[[nodiscard]] bool is_service_name(std::string_view name);

/// The runner calls this at least once a second. A failure shows as a missing heartbeat.
void write_service_status(const service_paths& paths, const msg::service_status& status,
                          std::chrono::steady_clock::time_point now);

class service_monitor {
public:
  explicit service_monitor(service_paths paths) : paths_(std::move(paths)) {}
  /// One entry for each service file, by name. A service whose runner is silent is failing.
  [[nodiscard]] std::vector<msg::service_status> read(std::chrono::steady_clock::time_point now);

private:
  service_paths paths_;
  std::map<std::string, std::chrono::steady_clock::time_point> first_seen_;
};

} // namespace holdfast::cluster
