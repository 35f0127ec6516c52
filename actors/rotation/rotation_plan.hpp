// The next step of a rotation of the cluster's trust roots, from what the replicated records say. A rotation
// has up to three steps, each one transaction that the active writes when all that came before holds:
//
//   spread  [S, …]    → [S, …, N]  the new root is believed everywhere before anybody shows a certificate by
//   it sign    [S, …, N] → [N, S, …]  the new root signs, the old ones are still believed drop    [N, S, …] →
//   [N]        only when earlier roots are distrusted: they go at once and not when they end
//
// The list alone is the state, so that whoever is active next goes on from there. Pure: the caller brings the
// time. O(roots × members).
// Requirements: TLS-03, TLS-04, TLS-05.
#pragma once

#include "store/trust_rules.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::rotation {

using wall_time = std::chrono::system_clock::time_point;

struct root_dates {
  std::uint64_t number = 0;
  wall_time made;
  wall_time ends;
};

struct member_trust {
  std::string consensus_id;
  msg::trust_rank rank; ///< of the roots that its TLS contexts are made from; zeros: it never said
  bool present = false; ///< this node, or a link to it is up
};

struct rotation_options {
  std::chrono::seconds root_life = std::chrono::hours(24 * 90);
  std::chrono::seconds root_rotation = std::chrono::hours(24 * 30);
  std::chrono::seconds token_rotation = std::chrono::hours(24);
};

struct trust_picture {
  std::vector<root_dates> roots; ///< as stored: the first one signs
  std::uint64_t cut_below = 0;   ///< roots with lower numbers are to be replaced at once
  bool drop = false;             ///< … and to go
  std::vector<member_trust> members;
};

enum class root_step : std::uint8_t { spread, sign, drop };
enum class rotation_cause : std::uint8_t { age, asked, distrust, dates };

struct planned_step {
  root_step step = root_step::spread;
  rotation_cause cause = rotation_cause::age;
  std::vector<std::uint64_t> keep; ///< numbers of the present roots that stay, in their new order
  std::uint64_t number = 0;        ///< of the root to make (spread), or of the one that signs afterwards
  bool operator==(const planned_step&) const = default;
};

/// A list never holds more, however often somebody asks for rotations: members that were away for so many get
/// the present roots from the others.
inline constexpr std::size_t most_roots = 8;

/// The step to write now; nothing while none is due, or members are waited for. `asked`: an operator wants a
/// rotation, due or not; one that is under way counts. Nothing when the cluster has no roots.
[[nodiscard]] std::optional<planned_step>
next_step(const trust_picture& picture, const rotation_options& options, wall_time now, bool asked = false);

/// A scheduled spread goes by this node's clock: it is asked whether that clock may be believed first.
[[nodiscard]] constexpr bool depends_on_clock(const planned_step& planned) {
  return planned.step == root_step::spread &&
         (planned.cause == rotation_cause::age || planned.cause == rotation_cause::dates);
}

/// Present members that do not yet believe the newest root, by ConsensusID.
[[nodiscard]] std::vector<std::string> members_behind(const trust_picture& picture);

} // namespace holdfast::rotation
