// One guard with several virtual IPs.
#include "tests/unit/vip/script_fixture.hpp"

#include <doctest/doctest.h>

namespace holdfast::vip::test {

TEST_CASE("several addresses count as held and released only when all of them are") {
  // The further address waits for a file at each step.
  const std::string gate = R"(while [ $3 = 10.99.0.8/32 -a ! -e $1 ]; do sleep 0.01; done; )";
  const operator_script script(gate + put_on, gate + take_off);
  const ticket_target member;
  guarded guard;
  until([&] { return guard.is_ready(); }, 3000 * ms, "the guard");
  auto both = script.configure();
  both.extra = {{"10.99.0.8/32", "v0"}};
  script.write("remove", "");
  guard.tell(both);
  guard.tell(member.tickets());
  guard.tell(long_hold());
  until(standing, 1000 * ms, "the first address");
  never([&] { return guard.heard(guard_note::held); }, 200 * ms, "held with one address missing");
  script.write("add", "");
  until([&] { return guard.heard(guard_note::held); }, 1000 * ms, "both addresses");
  std::filesystem::remove(script.file("remove"));
  std::function<bool()> reported;
  SUBCASE("by a release") {
    guard.tell(to_guard::release{});
    reported = [&] { return guard.heard(guard_note::released); };
  }
  SUBCASE("by a ticket") {
    guard.die();
    reported = [&] { return member.heard(); };
  }
  SUBCASE("by the next worker") {
    ::kill(guard.worker.pid, SIGKILL);
    guard.next_worker();
    reported = [&] { return guard.is_ready(); };
  }
  until([] { return !standing(); }, 1000 * ms, "the first address to go");
  never(reported, 200 * ms, "reported while one address is on");
  script.write("remove", "");
  until(reported, 1000 * ms, "the report");
  CHECK(netlink().find_address(*parse_cidr("10.99.0.8/32"))->empty());
}

} // namespace holdfast::vip::test
