// What `checkup` and the supervisor observe on this host, for the rules that move the active role (architecture §3). Pure value.
#pragma once

#include "store/duty_types.hpp"
#include "store/service_status.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::msg {

/// Consecutive failures after which a check or probe counts.
inline constexpr std::uint32_t failures_until_unhealthy = 3;

struct actor_health {
  std::vector<part_fault> faults; ///< actors that have failed (rule 1) or are stuck (rule 2)
  part_set unstable;              ///< see member_digest
  bool operator==(const actor_health&) const = default;
};

using listener_faults = std::vector<part_fault>;

struct host_vitals {
  std::uint32_t sync_p99_us = 0; ///< of the log's syncs in the last ten seconds; 0: there were none
  /// The same, but no longer than the third longest of them: a disk is not slow for two syncs that were.
  std::uint32_t sync_slow_us = 0;
  std::uint64_t disk_free = 0;      ///< bytes, on the file system of the log
  std::uint64_t disk_size = 0;      ///< bytes; 0: not known
  std::uint32_t crashes = 0;        ///< how often the daemon ended by itself in the last ten minutes
  std::string dead_link;            ///< the interface of the API's address, while it has no carrier
  std::uint32_t check_failures = 0; ///< runs of --health-check that failed, in a row
  std::string check_outcome;        ///< how the last of them ended, for people
  std::vector<service_status> services{};
  bool operator==(const host_vitals&) const = default;
};

} // namespace holdfast::msg
