// The limit of a cluster whose members differ, and which of them hold its data. Sizes are in bytes. Pure.
//
// The limit is what the largest majority of the voters can hold, whether or not they respond. A member that cannot hold what
// is stored is faulty, and nothing is refused, delayed or compacted for its sake.
#pragma once

#include "store/space/policy.hpp"

#include <string>
#include <vector>

namespace holdfast::space {

enum class member_role : std::uint8_t {
  voter,
  standby,  ///< of a pair, which needs both of its nodes
  follower, ///< a learner, or a standby that no write waits for
};

struct member {
  member_role role = member_role::follower;
  capacity has{};
  std::string name{};
  bool responds = true;
};

struct cluster_limit {
  capacity room{unlimited, unlimited};
  std::string set_by{}; ///< the name of a member
};

/// Unknown parts of `told` are those of `assumed`.
[[nodiscard]] capacity known_or(capacity told, capacity assumed);
[[nodiscard]] capacity smaller_of(capacity one, capacity other);

/// All capacities must be known.
[[nodiscard]] cluster_limit limit_of(std::vector<member> members);
/// What a member needs for `stored`. It stays below `room`, so that nearly equal members are full together.
[[nodiscard]] capacity needed_for(usage stored, capacity room);
[[nodiscard]] constexpr bool holds(capacity has, capacity needed) {
  return has.memory >= needed.memory && has.disk >= needed.disk;
}

/// What to keep in a member's replicated record: `recorded`, unless the limit of `now` differs by over an eighth.
[[nodiscard]] capacity capacity_to_record(capacity now, capacity recorded);

/// "needs X MiB of disk space ... and has Y MiB", about the resource that falls short.
[[nodiscard]] std::string describe_shortage(capacity has, capacity needed);
[[nodiscard]] std::string shortage_remedy(capacity has, capacity needed);

enum class resource : std::uint8_t { memory, disk };
/// How to give a member more.
[[nodiscard]] std::string more_of(resource which);

} // namespace holdfast::space
