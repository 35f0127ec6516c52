#include "actors/vip/holder_search.hpp"
#include "actors/vip/vip_lease.hpp"
#include "tests/unit/vip/millisecond.hpp"

#include <doctest/doctest.h>

#include <limits>
#include <string>

using namespace holdfast;
using namespace holdfast::vip;

namespace {

std::string name(const to_guard::message& m) {
  if (const auto* hold = std::get_if<to_guard::hold>(&m))
    return "hold@" + std::to_string(hold->deadline / ms);
  if (const auto* what = std::get_if<to_guard::configure>(&m))
    return what->cidr.empty() ? "configure:nothing" : "configure";
  if (std::get_if<to_guard::release>(&m))
    return "release";
  return std::get_if<to_guard::probe>(&m) ? "probe" : "a message that the rules never send";
}

std::string names(const vip_lease::actions& actions) {
  std::string out;
  for (const auto& a : actions) {
    out += out.empty() ? "" : " ";
    if (const auto* tickets = std::get_if<leave_tickets>(&a))
      out += "tickets:" + std::to_string(tickets->epoch);
    else if (std::get_if<released>(&a))
      out += "off";
    else
      out += name(std::get<to_guard::message>(a));
  }
  return out;
}

msg::vip_setup guarded(const std::string& script = {}) {
  msg::vip_setup out;
  out.managed = true;
  out.cidr = "192.0.2.9/24";
  out.interface = "eth0";
  out.script = script;
  return out;
}

msg::lease_state lease(bool active, std::int64_t until_ms, std::int64_t clear_ms = 0,
                       std::uint64_t epoch = 7) {
  msg::lease_state out;
  out.active = active;
  out.epoch = epoch;
  out.until_us = until_ms * 1000;
  out.clear_at_us = clear_ms * 1000;
  return out;
}

vip_lease ready() {
  vip_lease rules;
  (void)rules.configured(1, guarded());
  (void)rules.guard_ready(1, "");
  return rules;
}

/// A note of a guard that has taken every order.
vip_lease::actions noted(vip_lease& rules, mono_ns now, guard_note what, const std::string& detail = {}) {
  return rules.noted(now, what, detail, std::numeric_limits<std::uint64_t>::max());
}

/// The number of the hold or release that ends these actions.
std::uint64_t order_of(const vip_lease::actions& actions) {
  const auto& last = std::get<to_guard::message>(actions.back());
  const auto* hold = std::get_if<to_guard::hold>(&last);
  return hold != nullptr ? hold->order : std::get<to_guard::release>(last).order;
}

} // namespace

TEST_CASE(
    "VIP-01 the address is held while the node is active and its lease runs, with room before its end") {
  auto rules = ready();
  CHECK(names(rules.lease(100 * ms, lease(true, 500))) == "tickets:7 hold@450");
  CHECK(names(rules.lease(110 * ms, lease(true, 500))).empty());
  CHECK(names(rules.lease(200 * ms, lease(true, 600))) == "hold@550");
  CHECK(names(rules.lease(210 * ms, lease(false, 600))) == "release");
  CHECK(names(rules.lease(220 * ms, lease(false, 700))).empty());
}

TEST_CASE("VIP-03 nothing is taken before every earlier lease has surely ended") {
  auto rules = ready();
  CHECK(names(rules.lease(100 * ms, lease(true, 500, 320))).empty());
  CHECK(names(rules.tick(319 * ms)).empty());
  CHECK(names(rules.tick(320 * ms)) == "tickets:7 hold@450");
}

TEST_CASE("a release ticket, which moves that moment to now, lets it be taken at once") {
  auto rules = ready();
  CHECK(names(rules.lease(100 * ms, lease(true, 500, 320))).empty());
  CHECK(names(rules.lease(130 * ms, lease(true, 500, 100))) == "tickets:7 hold@450");
}

TEST_CASE("a lease without a majority's word, too short for the room, or of nobody, takes nothing") {
  auto rules = ready();
  CHECK(names(rules.lease(100 * ms, lease(true, 0))).empty());
  CHECK(names(rules.lease(100 * ms, lease(true, 149))).empty());
  CHECK(names(rules.lease(100 * ms, lease(false, 900))).empty());
}

TEST_CASE("after a pause an expired lease is let go of, and only a fresh one takes the address again") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 101 * ms, guard_note::held);
  CHECK(names(rules.tick(60'000 * ms)) == "release");
  CHECK(names(rules.tick(60'001 * ms)).empty());
  CHECK(names(rules.lease(60'010 * ms, lease(true, 60'410, 0, 8))) == "tickets:8 hold@60360");
}

TEST_CASE(
    "no hold without a guard, without its rights, or where a balancer owns the address (PRE-13, VIP-12)") {
  vip_lease unguarded;
  (void)unguarded.configured(1, guarded());
  CHECK(names(unguarded.lease(100 * ms, lease(true, 500))).empty());
  CHECK_FALSE(unguarded.trouble(100 * ms).empty());
  CHECK(names(unguarded.guard_ready(110 * ms, "CAP_NET_ADMIN")) == "configure");
  CHECK(unguarded.trouble(110 * ms).find("CAP_NET_ADMIN") != std::string::npos);
  vip_lease balanced;
  (void)balanced.guard_ready(1, "");
  CHECK(names(balanced.configured(2, {})) == "configure:nothing");
  CHECK(names(balanced.lease(100 * ms, lease(true, 500))).empty());
  CHECK(balanced.trouble(100 * ms).empty());
}

TEST_CASE("a guard that died is trouble until its heir has lived; the heir is told everything anew") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 500));
  CHECK(names(rules.guard_lost(150 * ms, "the guard ended")).empty());
  CHECK(rules.trouble(150 * ms) == "the guard ended");
  CHECK(names(rules.guard_ready(200 * ms, "")) == "configure tickets:7 hold@450");
  CHECK(rules.trouble(1'199 * ms) == "the guard ended");
  CHECK(rules.trouble(1'201 * ms).empty());
}

TEST_CASE("a release is answered when the guard has said so, and nothing is taken meanwhile") {
  auto rules = ready();
  CHECK(names(rules.release_asked(50 * ms, false)) == "off");
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 101 * ms, guard_note::held);
  CHECK(names(rules.release_asked(110 * ms, false)) == "release");
  CHECK(names(rules.lease(120 * ms, lease(true, 520))).empty());
  CHECK(names(noted(rules, 121 * ms, guard_note::released)).find("off") == 0);
}

TEST_CASE("a release right after a hold that the guard has not answered waits for the guard as well") {
  auto rules = ready();
  CHECK(names(rules.lease(100 * ms, lease(true, 500))) == "tickets:7 hold@450");
  CHECK(names(rules.release_asked(101 * ms, false)) == "release"); // it may be putting the address on
  CHECK(names(noted(rules, 102 * ms, guard_note::released)).find("off") == 0);
}

TEST_CASE("VIP-03 a note that crossed the release is no answer to it") {
  auto rules = ready();
  // The guard answers `configure` with `released`, then takes the hold, then the release.
  const auto hold = order_of(rules.lease(100 * ms, lease(true, 500)));
  const auto release = order_of(rules.lease(100 * ms, lease(false, 500)));
  CHECK(names(rules.release_asked(100 * ms, false)).empty());
  CHECK(names(rules.noted(101 * ms, guard_note::released, "", 0)).empty());
  CHECK(names(rules.release_asked(101 * ms, false)).empty());
  CHECK(names(rules.noted(102 * ms, guard_note::held, "", hold)).empty());
  CHECK(names(rules.noted(400 * ms, guard_note::released, "", release)) == "off");
}

TEST_CASE("VIP-03 the answer to one release does not answer the next, also not in a new life of the actor") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 500));
  const auto first = order_of(rules.lease(101 * ms, lease(false, 500)));
  SUBCASE("the same life") {}
  SUBCASE("a new life") {
    rules = vip_lease{};
    (void)rules.configured(102 * ms, guarded());
    (void)rules.guard_adopted(102 * ms, "");
  }
  (void)rules.lease(103 * ms, lease(true, 500));
  const auto second = order_of(rules.release_asked(104 * ms, true));
  CHECK(names(rules.noted(105 * ms, guard_note::released, "", first)).empty());
  CHECK(names(rules.noted(106 * ms, guard_note::released, "", second)) == "off");
}

TEST_CASE("VIP-03 a lapse that crossed a hold does not count as off: the guard takes the address again") {
  auto rules = ready();
  const auto first = order_of(rules.lease(100 * ms, lease(true, 500)));
  (void)rules.lease(449 * ms, lease(true, 510));
  CHECK(names(rules.noted(460 * ms, guard_note::lapsed, "", first)) == "release");
  CHECK(names(rules.release_asked(460 * ms, false)).empty());
}

TEST_CASE("VIP-03 a silent guard that wakes is not off by its lapse while a hold still waits for it") {
  auto rules = ready();
  const auto first = order_of(rules.lease(100 * ms, lease(true, 1'000)));
  (void)rules.lease(400 * ms, lease(true, 1'300));
  (void)rules.guard_lost(900 * ms, "silent");
  (void)rules.lease(901 * ms, lease(false, 1'300));
  CHECK(names(rules.guard_adopted(960 * ms, "")) == "configure");
  CHECK(names(rules.noted(960 * ms, guard_note::lapsed, "", first)).empty());
  CHECK(names(rules.release_asked(961 * ms, false)) == "release");
}

TEST_CASE("while the address is being taken off it says how long that may take: longest with a script") {
  for (const bool by_script : {false, true}) {
    vip_lease rules;
    (void)rules.configured(1, guarded(by_script ? "/etc/vip" : ""));
    (void)rules.guard_ready(1, "");
    (void)rules.lease(100 * ms, lease(true, 500));
    (void)noted(rules, 101 * ms, guard_note::held);
    CHECK(rules.off_at() == 0);
    (void)rules.release_asked(110 * ms, false);
    CHECK(rules.off_at() == (by_script ? 11'110 * ms : 2'610 * ms));
    (void)noted(rules, 900 * ms, guard_note::released);
    CHECK(rules.off_at() == 0);
  }
}

TEST_CASE("a guard that dies in a release answers it through its heir, which starts with the address off") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 101 * ms, guard_note::held);
  (void)rules.release_asked(110 * ms, true);
  CHECK(names(rules.guard_lost(111 * ms, "gone")).empty());
  CHECK(names(rules.guard_ready(140 * ms, "")) == "configure off");
}

TEST_CASE("a new life of the actor does not call the address off before the guard has said so") {
  vip_lease rules;
  CHECK(names(rules.guard_adopted(1, "")).empty()); // it goes on with what it was told
  CHECK(names(rules.configured(2, guarded())) == "configure");
  CHECK(names(noted(rules, 4, guard_note::held)).empty());
  CHECK(names(rules.release_asked(5, false)) == "release");
  CHECK(names(noted(rules, 6, guard_note::released)) == "off");
}

TEST_CASE("a release that is asked while there is no guard waits for the heir") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 101 * ms, guard_note::held);
  (void)rules.guard_lost(110 * ms, "gone");
  CHECK(names(rules.release_asked(111 * ms, false)).empty());
  CHECK(names(rules.guard_ready(130 * ms, "")).find("configure off") == 0);
}

TEST_CASE("no guard answers and no heir comes: the address is called off when the kernel has dropped it") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 101 * ms, guard_note::held);
  (void)rules.guard_lost(200 * ms, "silent");
  (void)rules.guard_lost(1'000 * ms, "the heir is silent, too"); // it renewed nothing
  CHECK(rules.off_at() == 2'700 * ms);
  CHECK_FALSE(rules.reason_to_leave(900 * ms).empty());
  CHECK(names(rules.release_asked(900 * ms, false)).empty());
  CHECK(names(rules.tick(2'699 * ms)).empty());
  CHECK(names(rules.tick(2'700 * ms)) == "off");
  CHECK(names(rules.release_asked(2'800 * ms, false)) == "off");
}

TEST_CASE(
    "a guard that dies before it said that it holds may have asked the kernel, which does it all the same") {
  auto rules = ready();
  CHECK(names(rules.lease(100 * ms, lease(true, 500))) == "tickets:7 hold@450");
  (void)rules.guard_lost(110 * ms, "killed while the network's lock was held");
  CHECK(names(rules.release_asked(111 * ms, false)).empty());
  CHECK(names(rules.tick(2'609 * ms)).empty());
  CHECK(names(rules.tick(2'610 * ms)) == "off");
}

TEST_CASE("a silent guard with a long lease could wake and renew: it counts as off only after its deadline") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 5'100));
  (void)rules.guard_lost(200 * ms, "silent");
  CHECK(names(rules.release_asked(900 * ms, false)).empty());
  CHECK(names(rules.tick(5'049 * ms)).empty());
  CHECK(names(rules.tick(5'050 * ms)) == "off");
}

TEST_CASE("a guard that dies between a hold and the release after it does not count as off") {
  auto rules = ready();
  CHECK(names(rules.lease(100 * ms, lease(true, 500))) == "tickets:7 hold@450");
  CHECK(names(rules.release_asked(101 * ms, false)) == "release");
  (void)rules.guard_lost(110 * ms, "killed while the network's lock was held");
  CHECK(rules.off_at() == 2'610 * ms);
  CHECK(names(rules.release_asked(400 * ms, false)).empty()); // consensus asks again
  CHECK(names(rules.tick(2'610 * ms)) == "off");
}

TEST_CASE("with a script the role stays beside the address until there is an heir to take it off") {
  vip_lease rules;
  (void)rules.configured(1, guarded("/etc/vip"));
  (void)rules.guard_ready(1, "");
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 101 * ms, guard_note::held);
  (void)rules.guard_lost(200 * ms, "silent");
  CHECK(rules.trouble(60'000 * ms) == "silent");
  CHECK(rules.reason_to_leave(60'000 * ms).empty());
  (void)rules.release_asked(60'000 * ms, false);
  CHECK(names(rules.tick(60'001 * ms)).empty()); // the kernel never drops it
  rules.guard_made();
  CHECK(rules.reason_to_leave(60'002 * ms) == "silent");
}

TEST_CASE("a guard that speaks again is told of the release that was asked for meanwhile") {
  auto rules = ready();
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 101 * ms, guard_note::held);
  (void)rules.guard_lost(200 * ms, "silent");
  (void)rules.release_asked(900 * ms, false);
  CHECK(names(rules.guard_adopted(950 * ms, "")) == "configure release");
  CHECK(names(noted(rules, 951 * ms, guard_note::held)).empty()); // answer to the first
  CHECK(names(noted(rules, 952 * ms, guard_note::released)).find("off") == 0);
}

TEST_CASE("TRB-04 after a release for good nothing is taken any more") {
  auto rules = ready();
  CHECK(names(rules.release_asked(50 * ms, true)) == "off");
  CHECK(names(rules.lease(100 * ms, lease(true, 500))).empty());
}

TEST_CASE("VIP-15 a lost link counts after its hold-down and until it has settled; a blink does not") {
  auto rules = ready();
  (void)noted(rules, 100 * ms, guard_note::link_lost);
  (void)rules.tick(399 * ms);
  CHECK(rules.trouble(399 * ms).empty());
  (void)rules.tick(400 * ms);
  CHECK_FALSE(rules.trouble(400 * ms).empty());
  CHECK_FALSE(rules.fit(400 * ms));
  (void)noted(rules, 1'000 * ms, guard_note::link_back);
  (void)rules.tick(1'999 * ms);
  CHECK(rules.trouble(1'999 * ms).empty()); // no reason to leave any more
  CHECK_FALSE(rules.fit(1'999 * ms));       // and not yet one to come
  (void)rules.tick(2'000 * ms);
  CHECK(rules.fit(2'000 * ms));
  (void)noted(rules, 3'000 * ms, guard_note::link_lost);
  CHECK_FALSE(rules.fit(3'000 * ms));
  (void)noted(rules, 3'200 * ms, guard_note::link_back);
  (void)rules.tick(3'600 * ms);
  CHECK(rules.trouble(3'600 * ms).empty());
}

TEST_CASE("VIP-10 a failed add is trouble until one succeeds, and for ever longer after each hold that it ends") {
  auto rules = ready();
  mono_ns now = 100 * ms;
  const auto fail = [&] {
    (void)rules.lease(now, lease(true, now / ms + 500));
    (void)noted(rules, now, guard_note::failed, "exit code 3");
    CHECK_FALSE(rules.holding());
    CHECK(rules.trouble(now + 3'600'000 * ms) == "exit code 3");
  };
  for (const mono_ns seconds : {10, 20, 40, 80, 160, 320, 320}) {
    fail();
    (void)rules.lease(now, lease(false, 0));
    (void)noted(rules, now, guard_note::failed, "exit code 3"); // it crossed the release
    now += seconds * 1000 * ms;
    CHECK_FALSE(rules.fit(now - 1));
    CHECK((rules.fit(now) && rules.last_add_failed()));
  }
  fail();
  (void)noted(rules, now, guard_note::held);
  CHECK((rules.holding() && rules.fit(now) && !rules.last_add_failed()));
  (void)noted(rules, now, guard_note::adding);
  CHECK_FALSE(rules.holding());
}

TEST_CASE("VIP-10 a failed remove is trouble until it succeeds, but does not keep an elected member from serving") {
  auto rules = ready();
  (void)rules.configured(1, guarded("/etc/vip"));
  (void)rules.lease(100 * ms, lease(true, 500));
  (void)noted(rules, 105 * ms, guard_note::held);
  (void)rules.release_asked(110 * ms, false);
  (void)noted(rules, 120 * ms, guard_note::remove_failed, "exit code 3");
  CHECK_FALSE(rules.holding());
  CHECK(names(rules.lease(5'000 * ms, lease(true, 5'500))).empty());
  CHECK(rules.trouble(60'000 * ms) == "exit code 3");
  CHECK(names(rules.lease(60'000 * ms, lease(true, 60'500))) == "hold@60450");
  CHECK(names(noted(rules, 60'010 * ms, guard_note::remove_recovered)).empty());
  CHECK(rules.fit(60'010 * ms));
}

TEST_CASE("the address is probed once when a campaign begins") {
  auto rules = ready();
  auto state = lease(false, 0);
  state.campaigning = true;
  CHECK(names(rules.lease(100 * ms, state)) == "probe");
  state.epoch = 9;
  CHECK(names(rules.lease(110 * ms, state)).empty());
}

TEST_CASE("PRE-12: a member whose questions the holder never answers is apart, also once nobody holds") {
  holder_search search;
  mono_ns now = 0;
  const auto run = [&](const std::string& holder, bool answers, int seconds) {
    int asked = 0;
    for (const auto end = now + seconds * 1000 * ms; now < end; now += 100 * ms) {
      if (search.asks(holder, now)) {
        ++asked;
        search.answered(answers, now);
      }
    }
    return asked;
  };
  CHECK(run("", false, 60) == 0);
  CHECK(run("a", true, 60) == 2);
  run("b", false, 3);
  run("a", false, 3); // what two holders left unanswered is not added up
  CHECK_FALSE(search.apart());
  run("a", false, 2);
  CHECK(search.apart());
  run("", false, 600);
  CHECK(search.apart());
  run("b", true, 2);
  CHECK_FALSE(search.apart());
}
