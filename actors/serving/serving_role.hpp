// Whether and how this node serves a request, on every port. Pure; any thread.
#pragma once

#include "messages/node_status.hpp"
#include "messages/routing_view.hpp"
#include "messages/write_bar.hpp"
#include "store/standby_records.hpp"
#include "store/view_slot.hpp"

namespace holdfast::serving {

using role = msg::node_role;

[[nodiscard]] std::string_view name_of(role own);

/// Both pointers may be null while the daemon starts.
[[nodiscard]] role serving_role(const msg::routing_view* routing, const msg::standby_place* place,
                                msg::write_bar bar);

[[nodiscard]] constexpr bool takes_writes(role own) {
  return own == role::standalone || own == role::active || own == role::pair_active;
}

/// Such a node cannot confirm that its data is current.
[[nodiscard]] constexpr bool follows_in_pair(role own) {
  return own == role::pair_standby || own == role::pair_empty;
}

/// What a request needs from the node that receives it.
enum class need : std::uint8_t {
  status,       ///< a login, to report on this node, which must be possible while it catches up
  accounts,     ///< only a login, as for administering this node
  local_data,   ///< this node's copy of the data, which may be stale
  current_data, ///< a write or a linearizable read
};

enum class decision : std::uint8_t {
  serve,
  wait,       ///< until the store has reached a later phase
  ask_active, ///< forward the request, or have the active member confirm the read
  redirect,   ///< only the active node of the pair can serve it
  refuse,
};

[[nodiscard]] decision decide(role own, msg::store_phase phase, need wanted);

/// Why a node in the role `forming` does not serve.
[[nodiscard]] std::string forming_reason(const msg::routing_view& routing);

/// For a request that has waited too long.
inline constexpr std::string_view starting_reason =
    "this node has just started and is still applying its log: try again, or use another member";

} // namespace holdfast::serving
