// Whether the leader gives the active role away, and to whom (architecture §3). It judges itself (own_health.hpp), and the
// digests of the others tell who is better off. Pure: times are handed in.
// Requirements: C-22, PRE-12.
#pragma once

#include "store/member_digest.hpp"

#include <raft/core.hpp>

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::consensus {

/// A daemon that ended by itself so often in ten minutes is no candidate.
inline constexpr std::uint32_t too_many_crashes = 3;
/// Bytes below which a disk is short of room (R6).
inline constexpr std::uint64_t little_room = std::uint64_t{256} << 20U;

/// From the best to the worst.
enum class standing : std::uint8_t {
  well,    ///< or nothing is known of it
  ill,     ///< it serves, but a rule would move the role off it, or did a moment ago
  barred,  ///< it is drained, keeps ending, or cannot carry the virtual address
  useless, ///< it serves nobody
};

/// Whether that member hears all others, and no majority's clocks are far from its own.
[[nodiscard]] bool has_median_clock(const msg::member_digest& digest);

/// What is sent to the member whose digest is `reader` (null: unknown). Releases before 0.5.0 would ignore R14 and hand the role
/// to a member with a wrong clock, so they are told R11, that calls to its API fail.
[[nodiscard]] msg::member_digest digest_for(const msg::member_digest* reader, msg::member_digest own);

/// `needs_address`: the cluster has a virtual address that its members carry.
[[nodiscard]] standing standing_of(const std::optional<msg::member_digest>& digest, bool needs_address);

/// Whether `other` can do more than `own`. A part that is faulty here and has only just recovered there counts as faulty on both,
/// so that a fault that all members share does not pass the role around.
[[nodiscard]] bool offers_more(const msg::member_digest& other, const msg::member_digest& own);

/// Another voter that may become active.
struct role_candidate {
  raft::node_id id;
  std::optional<msg::member_digest> digest; ///< nothing: none came in the last two seconds
  bool ready = false;                       ///< it could take over at once (successor.hpp)
  std::uint64_t behind = 0;                 ///< entries
  std::uint64_t priority = 0;
  std::uint32_t services = 0; ///< that it has files for
  bool better_links = false;  ///< see compare_links()
};

/// The changes of the active member that this member saw. Every member keeps them, for each move is another one's decision.
class past_moves {
public:
  /// `cause`: one of msg::move_causes, or msg::cause_lost.
  void note(const std::string& cause, raft::instant now);
  /// Three moves by rules within ten minutes make the role stay, until a person moves it or an hour has passed.
  [[nodiscard]] bool too_often(raft::instant now) const { return now < stays_until_; }
  /// Rules that report a lost duty are exempt from the other two limits. They rest only when moving has repeatedly not helped.
  [[nodiscard]] bool outage_follows_role(raft::instant now) const;
  /// Whether that rule moved the role within the last minute.
  [[nodiscard]] bool lately_by(const std::string& rule, raft::instant now) const;
  [[nodiscard]] const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

private:
  struct move {
    std::string rule;
    raft::instant at;
  };
  std::deque<move> moves_; ///< by rules, the last three
  raft::instant stays_until_;
  std::size_t outage_moves_ = 0;
  raft::instant last_outage_move_;
  std::map<std::string, std::uint64_t> counts_;
};

struct role_situation {
  msg::member_digest own;
  bool activated = true;      ///< false: this member has just won an election, and has served nothing yet
  bool needs_address = false; ///< see standing_of()
  std::vector<role_candidate> others;
  bool slow_elections = false; ///< see elections_are_slow()
  raft::duration ill_for = raft::duration::max(); ///< since own.illness began
  bool service_fails = false; ///< R12 is caused by a service, and not by --health-check alone
};

struct role_move {
  std::string cause; ///< one of msg::move_causes
  raft::node_id successor;
};

/// Why this member should not be active; empty: it may.
[[nodiscard]] std::string cause_to_leave(const msg::member_digest& own, bool activated);

/// Nothing: the role stays.
[[nodiscard]] std::optional<role_move> role_rules(const role_situation& present, const past_moves& past,
                                                  raft::instant now);

} // namespace holdfast::consensus
