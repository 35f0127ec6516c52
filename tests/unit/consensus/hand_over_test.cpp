// Leadership and the virtual address: who hands over waits until the address is off.
#include "actors/runtime/spawn_function.hpp"
#include "group_fixture.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace std::chrono_literals;
using testing::group_fixture;

namespace {

/// A vip whose guard hangs: it never says that the address is off.
msg::vip_actor::behavior_type hanging_vip(msg::vip_actor::pointer self) {
  return {
      [](msg::setup_atom, const msg::vip_setup_ptr&) {},
      [](msg::lease_atom, const msg::lease_state&) {},
      [self](msg::release_atom, bool) {
        return self->make_response_promise<caf::typed_response_promise<bool>>();
      },
      [](msg::digest_atom, const std::string&, const std::string&) {},
      [](msg::notice_atom, const std::string&, const std::string&) {},
      [](msg::ticket_atom, const std::string&, const std::string&) {},
      [](caf::tick_atom) {},
      [](msg::status_atom) { return msg::vip_status{}; },
      [](msg::script_atom, const std::string&) { return std::string{}; },
      [](msg::owner_atom, const std::string&, const std::string&) { return std::string{}; },
  };
}

} // namespace

TEST_CASE("a hand-over waits as long as the address may stand without a guard, and nothing overtakes it") {
  group_fixture group;
  group.vip = runtime::spawn_function(group.world.system(), hanging_vip);
  group.start();
  const auto hand_over = [&] {
    auto place = group.world.begin<msg::admin_result>(group.consensus, msg::transfer_atom::value,
                                                      raft::node_id{}, std::uint64_t{1000});
    group.world.settle();
    return place;
  };
  const auto usual = hand_over();
  group.world.advance(299ms);
  CHECK_FALSE(*usual);
  group.world.advance(2ms);
  CHECK(*usual); // alone it has nobody to hand over to, and says so

  const auto now = group.world.system().clock().now().time_since_epoch();
  msg::vip_fitness silent;
  silent.managed = true;
  silent.off_at_us = std::chrono::duration_cast<std::chrono::microseconds>(now + 2s).count();
  const auto first = hand_over(); // before anybody knows of the guard
  caf::anon_send(caf::actor_cast<caf::actor>(group.consensus), msg::fitness_atom::value, silent);
  group.world.advance(1s);
  const auto second = hand_over();
  group.world.advance(1s);
  CHECK_FALSE(*first);
  CHECK_FALSE(*second);
  group.world.advance(600ms);
  CHECK(*first);
  CHECK(*second);
}
