// The faults that were on each member and link, and for how long. It comes from what the runner did, never from a daemon. Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace holdfast::chaos {

enum class fault_kind : std::uint8_t {
  down,
  paused,
  disconnected, ///< from all members
  blocked,      ///< nothing passes from `member` to `other`
  lossy,        ///< `amount`: percent of the packets that arrive
  slow_link,
  slow_disk, ///< `amount`: milliseconds for each sync
  full_disk,
  small_disk,  ///< smaller than another member's; `amount`: MiB
  wrong_clock, ///< `amount`: milliseconds ahead
  other,       ///< may have any effect on the member; `name` says what it is
};

struct lasting_fault {
  static constexpr std::int64_t open = std::numeric_limits<std::int64_t>::max();
  fault_kind kind = fault_kind::other;
  unsigned member = 0;
  unsigned other = 0;
  std::int64_t amount = 0;
  std::string name{};
  std::int64_t from = 0;
  std::int64_t until = open;
};

/// Opens the faults of `present` that are new, and closes those that it lacks. Returns whether there were any.
bool update_faults(std::vector<lasting_fault>& record, std::vector<lasting_fault> present, std::int64_t now);

[[nodiscard]] std::string to_text(const lasting_fault& fault);

} // namespace holdfast::chaos
