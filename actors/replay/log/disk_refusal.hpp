// Why a node does not start on what it finds on its disk, in words for the operator.
#pragma once

#include "util/fatal.hpp"

#include <wal/types.hpp>

#include <string>

namespace holdfast::replay {

struct disk_refusal : msg::fatal_report {
  bool others_can_help = false; ///< the damage is in what other members of a cluster hold too (WAL-07)
};

/// Advice where the data of a node are gone or damaged.
inline constexpr const char* restore_or_enroll =
    "on a standalone node, restore the base root from a backup; never restore a cluster member, because a "
    "backup lacks later acknowledged writes: remove it on another member and enroll it again";

/// What this node alone knows is damaged: votes, identity.
[[nodiscard]] disk_refusal damaged(std::string what, std::string advice = restore_or_enroll);
/// What other members hold too: a member gets it back from them.
[[nodiscard]] disk_refusal lost(std::string what, std::string advice = restore_or_enroll);
[[nodiscard]] disk_refusal io_failed(const wal::error& error);

} // namespace holdfast::replay
