// Every role, phase and need. tests/integration/actors/test_ports.py checks how each port carries out these decisions.
#include "actors/serving/serving_role.hpp"

#include <doctest/doctest.h>

namespace holdfast::serving {

TEST_CASE("one table says how every role serves in every phase") {
  const auto member = [](bool clustered, bool active, bool removed = false) {
    msg::routing_view view;
    view.clustered = clustered;
    view.active = active;
    view.removed = removed;
    return view;
  };
  const auto alone = member(false, true), active = member(true, true), passive = member(true, false),
             removed = member(true, false, true);
  auto forming = alone;
  forming.forming = true;
  msg::standby_place unpaired, follows, leads;
  follows.paired = leads.paired = leads.serves = true;
  struct row {
    const msg::routing_view* routing;
    const msg::standby_place* place;
    msg::write_bar bar;
    role expected;
    /// A group for each phase, with a letter for each need: Serve, Wait, Ask the active member, Redirect, or - to refuse.
    std::string decisions;
  };
  using bar = msg::write_bar;
  const row table[] = {
      {nullptr, nullptr, bar::none, role::standalone, "WWWW SWWW SSSS"},
      {&alone, &unpaired, bar::none, role::standalone, "WWWW SWWW SSSS"},
      {&active, &unpaired, bar::none, role::active, "WWWW SWWW SSSS"},
      {&active, &leads, bar::none, role::active, "WWWW SWWW SSSS"},
      {&passive, &unpaired, bar::none, role::passive, "WWWA SWWA SSSA"},
      {&alone, &leads, bar::none, role::pair_active, "WWWW SWWW SSSS"},
      {&alone, &leads, bar::alone, role::pair_active, "WWWW SWWW SSSS"},
      {&alone, &follows, bar::asking, role::pair_standby, "WWWR SWWR SSSR"},
      {&alone, &follows, bar::fenced, role::pair_standby, "WWWR SWWR SSSR"},
      {nullptr, &follows, bar::passive, role::pair_standby, "WWWR SWWR SSSR"},
      {nullptr, &follows, bar::waiting, role::pair_empty, "WW-R SS-R SS-R"},
      {&removed, &unpaired, bar::none, role::removed, "WW-- SS-- SS--"},
      {&forming, &unpaired, bar::none, role::forming, "WWWW SWWW SS--"},
  };
  for (const auto& one : table) {
    CAPTURE(&one - table);
    const auto own = serving_role(one.routing, one.place, one.bar);
    CHECK(own == one.expected);
    std::string decisions;
    for (const auto phase :
         {msg::store_phase::replaying, msg::store_phase::catching_up, msg::store_phase::ready}) {
      for (const auto wanted : {need::status, need::accounts, need::local_data, need::current_data})
        decisions += std::string_view("SWAR-").at(static_cast<std::size_t>(decide(own, phase, wanted)));
      decisions += ' ';
    }
    CHECK(decisions == one.decisions + ' ');
  }
}

} // namespace holdfast::serving
