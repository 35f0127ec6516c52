// The guard's script form and its failures, as real processes (VIP-03, -04, -08..11).
#include "tests/unit/vip/script_fixture.hpp"

using namespace holdfast::vip;
using namespace holdfast::vip::test;

namespace fs = std::filesystem;

TEST_CASE("the daemon dies while the script adds: the ticket is sent when the address is off for good") {
  const operator_script script{"touch started; sleep 1; " + put_on, take_off};
  const ticket_target member;
  guarded guard;
  guard.tell(script.configure());
  guard.tell(member.tickets());
  guard.tell(long_hold());
  until([&] { return script.has("started"); }, 3000 * ms, "the script to begin");
  guard.die();
  until([&] { return member.heard(); }, 3000 * ms, "the ticket");
  CHECK_FALSE(standing());
  CHECK(script.calls(std::string{"remove "} + vip_text) == 2); // the one when it was configured, and this
  never(standing, 1300 * ms, "the address came back after the ticket");
}

TEST_CASE("the daemon dies and the script takes its time to remove: the ticket waits for it") {
  const operator_script script{put_on, "sleep 1; " + take_off};
  const ticket_target member;
  guarded guard;
  guard.tell(script.configure());
  guard.tell(member.tickets());
  until([&] { return script.calls(std::string{"remove "} + vip_text) == 1; }, 3000 * ms, "the first remove");
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  guard.die();
  until([&] { return member.heard(); }, 3000 * ms, "the ticket");
  CHECK_FALSE(standing());
}

TEST_CASE("the daemon dies and the script cannot remove: nobody is told that the address is off") {
  const operator_script script{put_on, "[ ! -e refuse ] || exit 3; " + take_off};
  const ticket_target member;
  guarded guard;
  guard.tell(script.configure());
  guard.tell(member.tickets());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::ofstream{script.file("refuse")} << "";
  guard.die();
  until([&] { return guard.ended(); }, 3000 * ms, "the guard to end");
  CHECK_FALSE(member.heard());
  CHECK(standing());
  shell("ip addr flush dev v0 to 10.99.0.9");
}

TEST_CASE("the daemon dies and `remove` always dies of a signal: the guard ends after some tries") {
  const operator_script script{put_on, "[ ! -e die ] || kill -9 $$; " + take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::ofstream{script.file("die")} << "";
  guard.die();
  until([&] { return guard.ended(); }, 10'000 * ms, "the guard to end");
  // More where the machine is so busy that the keeper made an heir, which tries as often.
  CHECK(script.calls(std::string{"remove "} + vip_text) >= 1 + 1 + 20);
  shell("ip addr flush dev v0 to 10.99.0.9");
}

TEST_CASE("the daemon dies, `remove` is killed, the next daemon puts the address on: it keeps it") {
  const operator_script script{put_on, "[ ! -e die ] || kill -9 $$; " + take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::ofstream{script.file("die")} << "";
  guard.die();
  const auto killed = [&] { return script.calls(std::string{"remove "} + vip_text) >= 3; };
  until(killed, 3000 * ms, "a second try");
  ::poll(nullptr, 0, 15); // between two tries
  shell("ip addr replace 10.99.0.9/24 dev v0");
  const int tries = script.calls(std::string{"remove "} + vip_text);
  until([&] { return guard.ended(); }, 5000 * ms, "the guard to end");
  CHECK(script.calls(std::string{"remove "} + vip_text) <= tries + 1); // one may have been starting
  CHECK(standing());
  shell("ip addr flush dev v0 to 10.99.0.9");
}

TEST_CASE("the script is asked to add once, not for every renewal") {
  const operator_script script{put_on, take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  const auto announced = [&] {
    guard.listen();
    return std::count(guard.notes.begin(), guard.notes.end(), guard_note::announced);
  };
  until([&] { return announced() == 6; }, 6000 * ms, "the opening series, which takes two renewals");
  CHECK(script.calls(std::string{"add "} + vip_text) == 1);
}

TEST_CASE("a lapse does not wait for a script that still adds") {
  const operator_script script{put_on + "; sleep 9; touch finished", take_off};
  guarded guard;
  guard.tell(script.configure());
  until([&] { return guard.tell(for_ms(500)), standing(); }, 3000 * ms, "the address to be put on");
  until([] { return !standing(); }, 2000 * ms, "the address to go though the script had not ended");
  CHECK_FALSE(script.has("finished"));
}

TEST_CASE("another address is configured while the script adds the old one: the old one does not stay") {
  const operator_script script{"touch started; sleep 0.4; " + put_on, take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return script.has("started"); }, 3000 * ms, "the script to begin");
  guard.tell(script.configure("10.99.0.10/24"));
  until([&] { return script.calls("remove 10.99.0.10/24") == 1; }, 3000 * ms,
        "the new address to be configured");
  CHECK(script.calls(std::string{"remove "} + vip_text) == 2);
  never(standing, 600 * ms, "the old address was put on");
}

TEST_CASE("VIP-04 the guard dies: its heir is ready when the script has removed the address") {
  const operator_script script{put_on, "sleep 0.5; " + take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  ::kill(guard.worker.pid, SIGKILL);
  guard.next_worker();
  until([&] { return guard.is_ready(); }, 3000 * ms, "the heir");
  CHECK_FALSE(standing());
}

TEST_CASE("VIP-04 the guard dies while the script adds: the heir ends that script first") {
  const operator_script script{"touch started; sleep 0.3; " + put_on, take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return script.has("started"); }, 3000 * ms, "the script to begin");
  ::kill(guard.worker.pid, SIGKILL);
  guard.next_worker();
  until([&] { return guard.is_ready(); }, 3000 * ms, "the heir");
  never(standing, 600 * ms, "the old guard's script put the address on");
}

TEST_CASE("VIP-10 an heir whose script cannot remove says so, is not ready, answers, and tries again") {
  const operator_script script{put_on, "[ ! -e refuse ] || exit 3; " + take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::ofstream{script.file("refuse")} << "";
  ::kill(guard.worker.pid, SIGKILL);
  guard.next_worker();
  until([&] { return guard.heard(guard_note::remove_failed); }, 3000 * ms, "the failure to be told");
  CHECK_FALSE(guard.is_ready());
  fs::remove(script.file("refuse"));
  until([&] { return guard.is_ready(); }, 3000 * ms, "the heir");
  CHECK_FALSE(standing());
}

TEST_CASE(
    "a daemon's actor that starts anew is told of the release when the script has removed the address") {
  const operator_script script{put_on, "[ ! -e slow ] || sleep 0.5; " + take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::ofstream{script.file("slow")} << "";
  guard.notes.clear();
  guard.tell(to_guard::release{});
  guard.tell(script.configure());
  until([&] { return guard.heard(guard_note::released); }, 3000 * ms, "the release");
  CHECK_FALSE(standing());
}

TEST_CASE("an add that the kernel refuses is told as failed alone; once it works the address is held") {
  shell("ip link add v2 type veth peer name v3 && ip link set v3 up && ip link set v2 up && echo 1 "
        ">/proc/sys/net/ipv6/conf/v2/disable_ipv6");
  {
    guarded guard;
    guard.tell(to_guard::configure{"fd00::9/64", "v2", ""});
    guard.tell(long_hold());
    const auto failures = [&] {
      guard.listen();
      return std::count(guard.notes.begin(), guard.notes.end(), guard_note::failed);
    };
    until([&] { return failures() >= 3; }, 3000 * ms, "the failures to be told");
    for (const auto never_said : {guard_note::held, guard_note::restored, guard_note::announced})
      CHECK_FALSE(guard.heard(never_said));
    shell("echo 0 >/proc/sys/net/ipv6/conf/v2/disable_ipv6 && ip addr add fd00::1/64 dev v2 nodad");
    until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
    until([&] { return guard.heard(guard_note::announced); }, 3000 * ms, "the announcement");
  }
  shell("ip link del v2");
}

TEST_CASE(
    "SIGKILL of the daemon and SIGSTOP of the guard: the keeper's second worker takes the address off") {
  guarded guard;
  guard.tell(to_guard::configure{vip_text, "v0", ""});
  guard.tell(long_hold());
  until(standing, 1000 * ms, "the address to be put on");
  requested_removal removal;
  ::kill(guard.worker.pid, SIGSTOP);
  guard.die();
  removal.wait(1500 * ms, "the address to go before the kernel's lifetime ends");
}

TEST_CASE("VIP-04 an earlier address whose removal was cut short goes with the heir") {
  const operator_script script{
      put_on, "[ ! -e hang ] || [ $3 != 10.99.0.9/24 ] || { touch hanging; sleep 20; }; " + take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::ofstream{script.file("hang")} << "";
  guard.tell(script.configure("10.99.0.10/24"));
  until([&] { return script.has("hanging"); }, 3000 * ms, "the old address to be on its way off");
  fs::remove(script.file("hang"));
  ::kill(guard.worker.pid, SIGKILL);
  guard.next_worker();
  until([&] { return guard.is_ready(); }, 3000 * ms, "the heir");
  CHECK_FALSE(standing());
  shell("ip addr flush dev v0 to 10.99.0.9");
}

TEST_CASE("an add that fails after it has put the address on is repeated, also if `ip addr add` would refuse that") {
  const operator_script script{"ip addr add $3 dev $2 && [ ! -e refuse ]", "ip addr del $3 dev $2"};
  script.write("refuse", "");
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  const auto failures = [&] {
    guard.listen();
    return std::ranges::count(guard.notes, guard_note::failed);
  };
  until([&] { return failures() == 2; }, 3000 * ms, "two failures");
  CHECK_FALSE(guard.heard(guard_note::held));
  fs::remove(script.file("refuse"));
  until([&] { return guard.heard(guard_note::held); }, 4000 * ms, "the third attempt");
  never([&] { return script.calls(std::string{"add "} + vip_text) != 3; }, 500 * ms, "another attempt");
}

TEST_CASE("a remove that fails although the address is gone is repeated") {
  std::string add = put_on;
  SUBCASE("the script deletes it first") {}
  SUBCASE("the script only ever changes a route") {
    add = "true";
  }
  const operator_script script{add, take_off + "; [ ! -e refuse ]"};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  script.write("refuse", "");
  guard.tell(to_guard::release{});
  never([&] { return guard.heard(guard_note::released); }, 1500 * ms, "a failure counted as a release");
  CHECK(guard.heard(guard_note::remove_failed));
  fs::remove(script.file("refuse"));
  until([&] { return guard.heard(guard_note::released) && guard.heard(guard_note::remove_recovered); }, 4000 * ms,
        "the third attempt");
}
