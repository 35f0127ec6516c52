// What a cluster can do without some of its members. The failure tolerance, `failOverSafe`, `ha ok-to-stop`, `ha ok-to-destroy`,
// `ha restart` and `ha remove` are all decided here. Each function takes all members, at most 64, in the order of the
// configuration. Pure; any thread.
// Requirements: STA-09, OBS-08, VER-05.
#pragma once

#include "store/replica.hpp"

#include <string_view>
#include <vector>

namespace holdfast::msg {

struct obstacle {
  enum class kind : std::uint8_t {
    quorum,  ///< too few voters would respond
    storage, ///< too few of them would store writes
    role,    ///< none could become active
    uploads, ///< too few would store new files
    files,   ///< none would hold all files
    copies,  ///< fewer than a majority would hold all files
    unknown, ///< the members are changing, or their state cannot be read
  };
  kind what = kind::unknown;
  std::string text; ///< for people; it names the members that are in the way
};

/// Empty if the others can elect an active member, take new data, hold the address and serve every file without `id`.
[[nodiscard]] std::vector<obstacle> obstacles_to_stop(std::vector<replica> members, std::string_view id);

/// As obstacles_to_stop(), and a majority of the voters must hold everything without `id`.
[[nodiscard]] std::vector<obstacle> obstacles_to_destroy(std::vector<replica> members, std::string_view id);

/// As obstacles_to_destroy() for a cluster that no longer counts the vote of `id`. What that member does not provide now
/// is not lost with it, so a dead member can be removed from a cluster that has other faults.
[[nodiscard]] std::vector<obstacle> obstacles_to_remove(std::vector<replica> members, std::string_view id);

/// The members that could replace `active` with all files. Members that are known to be down may already have left too few
/// for a majority; that does not count here, because a planned switchover keeps the vote of `active`.
[[nodiscard]] std::vector<std::string> safe_successors(std::vector<replica> members, std::string_view active);

/// A lower bound on how many members can stop, whichever they are, before obstacles_to_stop() finds something. It is exact
/// when all links work.
[[nodiscard]] std::size_t failure_tolerance(const std::vector<replica>& members, std::size_t voters);

} // namespace holdfast::msg
