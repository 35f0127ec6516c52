// The states of a node's life cycle, how they follow from its durable facts, and which may follow which.
// docs/operate/life-cycle.md describes them for operators. Pure; any thread.
#pragma once

#include "store/ha_state.hpp"

#include <cstdint>
#include <string_view>

namespace holdfast::cluster {

enum class life_state : std::uint8_t { fresh, standalone, restored, paired, joining, member, removed };

/// What the base root holds besides ha-state.json.
struct life_facts {
  bool joining = false;    ///< raft/join.json
  bool removed = false;    ///< raft/removed.json
  bool restored = false;   ///< raft/restored
  bool holds_data = false; ///< the store has data of users
};

[[nodiscard]] life_state life_state_of(const msg::ha_state& settings, const life_facts& facts);
/// True also if both are the same.
[[nodiscard]] bool may_become(life_state from, life_state to);
/// As the API and the manual spell it.
[[nodiscard]] std::string_view life_state_name(life_state state);

} // namespace holdfast::cluster
