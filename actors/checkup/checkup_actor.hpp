// checkup: measures what the rules of the active role need to know of this host (architecture §3), and tells consensus once a
// second and at every change. It has a thread of its own, because the file system, the kernel's list of addresses and the
// operator's program may all keep it waiting.
#pragma once

#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/time_histogram.hpp"
#include "messages/supervision.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace holdfast::checkup {

struct checkup_config {
  msg::supervised_actor consensus;                      ///< a relay
  std::shared_ptr<const runtime::time_histogram> syncs; ///< that the log's writer counts
  std::string log_directory;
  std::string
      api_ip; ///< under which clients reach this member; empty: not known, and no carrier is looked at
  std::string program; ///< --health-check; empty: none
  /// When the recent ends of this daemon that nobody asked for stop counting.
  std::vector<std::chrono::steady_clock::time_point> crashes_count_until;
  std::function<std::string()> current_api_ip{}; ///< replaces api_ip if it is set
  std::string services_root = "/";
  std::function<void(const std::vector<msg::service_status>&)> on_services{}; ///< on the actor's thread; may be empty
  std::function<void()> check_backups{}; ///< once a second on the actor's thread; may block, or be empty
};

/// Starts it on a thread of its own. Any thread.
[[nodiscard]] caf::actor start_checkup(caf::actor_system& system, runtime::card_ptr card,
                                       checkup_config config);

} // namespace holdfast::checkup
