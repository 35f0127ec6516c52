#include "actors/serving/serving_role.hpp"

namespace holdfast::serving {

role serving_role(const msg::routing_view* routing, const msg::standby_place* place, msg::write_bar bar) {
  if (routing != nullptr && routing->removed)
    return role::removed;
  if (routing != nullptr && (routing->forming || !routing->hold.empty()))
    return role::forming;
  if (bar == msg::write_bar::waiting)
    return role::pair_empty;
  const bool paired = place != nullptr && place->paired;
  if (paired && !place->serves)
    return role::pair_standby;
  // The active node of a pair is in both while it founds a cluster.
  if (routing != nullptr && routing->clustered)
    return routing->active ? role::active : role::passive;
  return paired ? role::pair_active : role::standalone;
}

decision decide(role own, msg::store_phase phase, need wanted) {
  if (own == role::forming && (wanted == need::local_data || wanted == need::current_data))
    return phase == msg::store_phase::ready ? decision::refuse : decision::wait;
  if (wanted == need::current_data && !takes_writes(own))
    return own == role::removed   ? decision::refuse
           : own == role::passive ? decision::ask_active
                                  : decision::redirect;
  if (wanted == need::local_data && (own == role::removed || own == role::pair_empty))
    return decision::refuse;
  // These nodes have nothing to catch up with.
  const bool may_lag = wanted == need::status || own == role::removed || own == role::pair_empty;
  if (phase == msg::store_phase::replaying || (phase == msg::store_phase::catching_up && !may_lag))
    return decision::wait;
  return decision::serve;
}

std::string forming_reason(const msg::routing_view& routing) {
  return routing.hold.empty() ? "this node has not joined its cluster yet: use another member, or run "
                                "holdfast status on this host"
                              : routing.hold + ": run holdfast status on this host";
}

std::string_view name_of(role own) {
  constexpr std::array names{"standalone",           "active",  "passive", "active in a pair", "standby",
                             "standby without data", "removed", "forming"};
  return names.at(static_cast<std::size_t>(own));
}

} // namespace holdfast::serving
