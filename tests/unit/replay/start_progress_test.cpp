#include "actors/replay/start_progress.hpp"

#include <doctest/doctest.h>

namespace holdfast::replay {

namespace {

msg::store_phase phase_after_idling(start_progress& start, unsigned ticks) {
  while (ticks-- > 0)
    start.note_idle_tick();
  return start.phase();
}

} // namespace

TEST_CASE("a store below its saved commit index is never served, however long it stalls") {
  start_progress start(10);
  start.note_applied(9);
  CHECK(phase_after_idling(start, 10 * start_progress::patience) == msg::store_phase::replaying);
  start.note_install();
  start.note_applied(5);
  CHECK(start.phase() == msg::store_phase::catching_up);
}

TEST_CASE("a store is served without a quorum, but not while it catches up afterwards") {
  start_progress start(10);
  start.note_applied(10);
  CHECK(phase_after_idling(start, start_progress::patience - 1) == msg::store_phase::catching_up);
  CHECK(phase_after_idling(start, 1) == msg::store_phase::ready);
  CHECK_FALSE(start.is_complete());
  start.note_source();
  CHECK(start.phase() == msg::store_phase::catching_up);
  start.confirm(20);
  start.confirm(30); // writes that continue do not move the target
  start.note_applied(19);
  CHECK(start.phase() == msg::store_phase::catching_up);
  start.note_applied(20);
  CHECK(start.is_complete());
  CHECK(start.phase() == msg::store_phase::ready);
}

} // namespace holdfast::replay
