#include "nodefiles/life_state.hpp"

#include "store/enrolment_state.hpp"

#include <initializer_list>

namespace holdfast::cluster {

namespace {

constexpr unsigned life_set(std::initializer_list<life_state> states) {
  unsigned out = 0;
  for (const auto state : states)
    out |= 1U << static_cast<unsigned>(state);
  return out;
}

struct life_row {
  std::string_view name;
  unsigned successors = 0;
};

/// `ha reset` leads from every state to fresh, and a join that is undone leads back to where it began.
constexpr life_row life_row_of(life_state state) {
  using enum life_state;
  switch (state) {
  case fresh:
    return {"fresh", life_set({standalone, paired, joining, member})};
  case standalone:
    return {"standalone", life_set({fresh, paired, joining, member})};
  case restored:
    return {"restored", life_set({fresh, paired, joining, member})};
  case paired: // standalone while its conversion into a cluster is interrupted
    return {"paired", life_set({fresh, standalone, joining, member})};
  case joining:
    return {"joining", life_set({fresh, standalone, restored, paired, member, removed})};
  case member: // joining if it learns of its removal from the request to join
    return {"member", life_set({fresh, standalone, joining, removed})};
  case removed: // member if the report of its removal was false
    return {"removed", life_set({fresh, joining, member})};
  }
  return {};
}

} // namespace

life_state life_state_of(const msg::ha_state& settings, const life_facts& facts) {
  if (facts.joining)
    return life_state::joining;
  if (settings.consensus_enabled)
    return facts.removed ? life_state::removed : life_state::member;
  if (msg::synchronous(settings))
    return life_state::paired;
  if (facts.restored)
    return life_state::restored;
  return facts.holds_data ? life_state::standalone : life_state::fresh;
}

bool may_become(life_state from, life_state to) {
  return from == to || (life_row_of(from).successors & life_set({to})) != 0;
}

std::string_view life_state_name(life_state state) {
  return life_row_of(state).name;
}

} // namespace holdfast::cluster
