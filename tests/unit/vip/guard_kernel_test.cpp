// The guard and a kernel that refuses, drops events or has frames of others for it. Real processes on a real
// interface (VIP-04, VIP-15).
#include "tests/unit/vip/refusing_kernel.hpp"
#include "tests/unit/vip/script_fixture.hpp"

#include "actors/vip/guard/claim_frame.hpp"

#include <linux/rtnetlink.h>

#include <fstream>
#include <utility>

using namespace holdfast::vip;
using namespace holdfast::vip::test;

namespace {

constexpr mac_address stranger{{2, 0, 0, 0, 0, 99}};

void hold(guard_voice& guard) {
  guard.tell(to_guard::configure{vip_text, "v0", ""});
  guard.tell(to_guard::hold{mono_now() + long_lease, 1});
  until([&] { return guard.heard(guard_note::held); }, 1000 * ms, "the address to be held");
}

} // namespace

TEST_CASE(
    "VIP-04 a removal that the kernel refuses is told and tried again; before it worked nobody hears that "
    "the address is off") {
  refusing_kernel guard;
  hold(guard);
  guard.notes.clear();
  guard.refuse(RTM_DELADDR);
  guard.tell(to_guard::release{});
  until([&] { return guard.heard(guard_note::remove_failed); }, 1000 * ms, "the failure to be told");
  CHECK(standing());
  CHECK_FALSE(guard.heard(guard_note::released));
  guard.refuse(0);
  until([&] { return guard.heard(guard_note::released); }, 3000 * ms, "the release");
  CHECK_FALSE(standing());
}

TEST_CASE("VIP-03 a note names the last order that the guard has taken") {
  guarded guard;
  const auto tell_until = [&](const to_guard::message& m, std::uint64_t order) {
    guard.tell(m);
    until([&] { return guard.is_ready() && !guard.released_after.empty(); }, 1000 * ms, "a note");
    CHECK(std::exchange(guard.released_after, {}) == std::vector{order});
  };
  guard.tell(to_guard::configure{vip_text, "v0", ""});
  tell_until(to_guard::configure{vip_text, "v0", ""}, 0);
  guard.tell(to_guard::hold{mono_now() + long_lease, 1, 41});
  tell_until(to_guard::release{42}, 42);
  tell_until(to_guard::configure{vip_text, "v0", ""}, 42);
}

TEST_CASE("VIP-15 a kernel that gives no answer about the link has not lost it") {
  refusing_kernel guard;
  hold(guard);
  guard.refuse(RTM_GETLINK);
  shell("ip link set v0 mtu 1400"); // the guard looks
  never([&] { return guard.heard(guard_note::link_lost); }, 300 * ms, "the link was called lost");
  guard.refuse(0);
  shell("ip link set v0 mtu 1500");
}

TEST_CASE("a renewal that the kernel refuses is told, and the address is put on anew once it can be") {
  refusing_kernel guard;
  hold(guard);
  guard.notes.clear();
  guard.refuse(RTM_NEWADDR);
  until([&] { return guard.heard(guard_note::failed); }, 1500 * ms, "the failure to be told");
  guard.refuse(0);
  until([&] { return guard.heard(guard_note::restored); }, 1000 * ms, "the address to be put on");
}

TEST_CASE("while a renewal waits for the kernel the guard answers, and what is taken off then stays off") {
  refusing_kernel guard; // as when a network card is reset: the kernel's lock is held for seconds
  hold(guard);
  guard.keep_waiting(RTM_NEWADDR);
  until([&] { return guard.keeps_waiting(); }, 1500 * ms, "the renewal");
  guard.tell(to_guard::ping{1});
  until([&] { return guard.listen(), guard.answered == 1; }, 200 * ms, "the answer");
  guard.tell(to_guard::release{});
  never([&] { return guard.heard(guard_note::released); }, 100 * ms,
        "the address was called off with a renewal on its way");
  guard.let_go();
  until([&] { return guard.heard(guard_note::released); }, 1000 * ms, "the release");
  never(standing, 300 * ms, "the renewal put the address back");
}

TEST_CASE(
    "VIP-04 an address that appears among more changes than the kernel reports is removed all the same") {
  guarded guard;
  guard.tell(to_guard::configure{vip_text, "v0", ""});
  guard.tell(to_guard::ping{1});
  until([&] { return guard.listen(), guard.answered == 1; }, 1000 * ms, "the guard");
  ::kill(guard.worker.pid, SIGSTOP);
  const own_folder folder;
  {
    std::ofstream many{folder.file("batch")};
    for (int i = 0; i < 1500; ++i)
      many << "addr add 10.98." << i / 250 << '.' << i % 250 + 1 << "/32 dev v0\n";
  }
  shell("ip -batch " + folder.file("batch").string() + " && ip addr add 10.99.0.9/32 dev v0");
  ::kill(guard.worker.pid, SIGCONT);
  until([] { return !standing(); }, 1000 * ms, "the address to go");
  until([&] { return guard.heard(guard_note::stray); }, 1000 * ms, "it to be told");
  shell("ip addr flush dev v0 && ip addr add 10.99.0.1/24 dev v0");
}

TEST_CASE("frames of a busy network do not wake the guard: only claims of its address pass") {
  netlink kernel;
  const int here = kernel.find_link("v0")->index;
  const int there = kernel.find_link("v1")->index;
  for (const auto& [ours, other] :
       {std::pair{"10.99.0.9/24", "10.99.0.8/24"}, {"fd99::9/64", "fd99::8/64"}}) {
    const auto* vip = ours; // clang 14 lets no closure hold a binding
    packet_socket ear;
    packet_socket mouth;
    REQUIRE(ear.hear(here, *parse_cidr(vip)) == 0);
    for (const auto* address : {other, vip}) {
      REQUIRE(mouth.send(there, probe(*parse_cidr(address), stranger)) == 0);
      REQUIRE(mouth.send(there, announcements(*parse_cidr(address), stranger).front()) == 0);
    }
    std::size_t heard = 0;
    bool claimed = false;
    const auto listen = [&] {
      ear.drain([&](std::span<const std::uint8_t> bytes) {
        ++heard;
        claimed = claimed || claimed_by(bytes, *parse_cidr(vip)) == stranger;
      });
      return claimed;
    };
    until(listen, 1000 * ms, "the claim");
    CHECK(heard == 1);
  }
}

TEST_CASE("PRE-11 the guard finds out who has an address that it does not guard yet") {
  guarded guard;
  guard.tell(to_guard::find_owner{1, "10.99.0.50/24", "v0"});
  guard.tell(to_guard::find_owner{2, "10.99.0.50/24", "no-link"});
  const auto answered = [&](std::uint64_t nonce) { return guard.listen(), guard.answers.count(nonce) > 0; };
  until([&] { return answered(1) && answered(2); }, 2000 * ms, "the answers");
  CHECK(guard.answers[1].empty());
  CHECK(guard.answers[2].empty());
  guard.tell(to_guard::find_owner{3, "10.99.0.50/24", "v0"});
  packet_socket mouth;
  const auto frames = announcements(*parse_cidr("10.99.0.50/24"), stranger);
  const int there = netlink{}.find_link("v1")->index;
  until([&] { return (void)mouth.send(there, frames.back()), answered(3); }, 2000 * ms, "the answer");
  CHECK(guard.answers[3] == to_text(stranger));
}

TEST_CASE("VIP-15 a link without an address of its own in that network is as good as down: nobody would be "
          "answered") {
  guarded guard;
  hold(guard);
  guard.notes.clear();
  shell("ip addr add 10.98.0.1/24 dev v0 && ip addr del 10.99.0.1/24 dev v0");
  until([&] { return guard.heard(guard_note::link_lost); }, 1000 * ms, "the loss to be told");
  shell("ip addr add 10.99.0.2/24 dev v0");
  until([&] { return guard.heard(guard_note::link_back); }, 1000 * ms, "its return to be told");
  shell("ip addr flush dev v0 && ip addr add 10.99.0.1/24 dev v0");
}
