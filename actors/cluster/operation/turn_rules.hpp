// Whose turn it is, of things that one member at a time may do: to restart, and to make the backups. The active member decides,
// and writes the outcome into the store, so that its successor goes by it:
//
//   _cluster  restart  {Member, Starts, Version, AtMs}   (restart_record)
//   _cluster  backup   see store/backup_record.hpp
//
// Times are since the Unix epoch. One that lies in the future counts as if it were as far in the past, so that a wrong clock
// holds nobody's turn for ever. Pure; any thread.
// Requirements: VER-05, B-11.
#pragma once

#include "messages/actors.hpp"
#include "messages/links.hpp"
#include "store/backup_record.hpp"
#include "store/cluster_records.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::cluster {

inline constexpr std::string_view restart_key = "restart";

/// The member that was last allowed to restart, as it was then.
struct restart_record {
  std::string member; ///< ConsensusID; empty: there was none
  std::uint64_t starts = 0;
  std::string version;
  std::uint64_t at_ms = 0;
};
[[nodiscard]] std::string to_json(const restart_record& record);
/// An empty one when there is none, or it cannot be read.
[[nodiscard]] restart_record read_restart_record(const msg::object_view& view);

/// That member has not told of a new start yet. After two minutes it counts as any other member that is away.
[[nodiscard]] bool still_restarts(const restart_record& last, const msg::cluster_facts& cluster,
                                  std::uint64_t now_ms);

/// How the member that asks for the backups' turn, and the one that has it, stand.
struct backup_ground {
  std::string asker; ///< ConsensusID
  bool asker_is_active = false;
  bool others = false; ///< there are further members
  bool named_is_member = false;
  bool named_answers = false;
};
/// The member that has the turn keeps it, whatever its role becomes, so that its folder goes on. A passive member takes over when
/// that one is no member any more, is away and has made no backup for a day, or has made none for three days.
[[nodiscard]] bool gets_backup_turn(const msg::backup_record& last, const backup_ground& ground,
                                    std::uint64_t now_ms);

} // namespace holdfast::cluster
