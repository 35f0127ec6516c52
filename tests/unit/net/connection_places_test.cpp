// Whose connection ends when there are too many.
#include "net/address.hpp"
#include "net/http/connection_places.hpp"
#include "util/limits.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <vector>

namespace holdfast::net::test {
namespace {

struct fake_connection final : connection_places::place {
  using place::place;
  void give_way() override { gone = true; }
  [[nodiscard]] bool is_newcomer() const override { return newcomer; }
  bool newcomer = false;
  bool gone = false;
};

struct crowd {
  connection_places places;
  std::vector<std::unique_ptr<fake_connection>> all;

  fake_connection& enter(const std::string& address) {
    all.push_back(std::make_unique<fake_connection>(places));
    places.enter(*all.back(), address);
    return *all.back();
  }
};

} // namespace

TEST_CASE("an address that takes all it can ends its own longest idle connections, and nobody else's") {
  crowd net{connection_places({.strangers = 10, .strangers_an_address = 4, .clients = 10}), {}};
  auto& honest = net.enter("10.0.0.2");
  for (int i = 0; i < 100; ++i)
    net.enter("10.0.0.1");
  CHECK_FALSE(honest.gone);
  CHECK(net.places.strangers() == 5);
  CHECK_FALSE(net.all.back()->gone); // a newcomer always gets in
  CHECK(net.all[96]->gone);
  CHECK_FALSE(net.all[97]->gone);
}

TEST_CASE("many addresses: the one with most gives way, whoever is being served last") {
  crowd net{connection_places({.strangers = 6, .strangers_an_address = 4, .clients = 10}), {}};
  auto& served = net.enter("a");
  net.places.busy(served);
  auto& idle = net.enter("a");
  for (const auto* address : {"b", "c", "d", "e", "f"})
    net.enter(address);
  CHECK(idle.gone);
  CHECK_FALSE(served.gone);
  CHECK(net.places.strangers() == 6);
}

TEST_CASE("many addresses with a connection each: the one that came first gives way, not who sorts first") {
  crowd net{connection_places({.strangers = 4, .strangers_an_address = 4, .clients = 10}), {}};
  for (const auto* address : {"2001:db8:1::", "2001:db8:2::", "2001:db8:3::", "2001:db8:4::"})
    net.enter(address);
  auto& honest = net.enter("10.0.0.1");
  CHECK(net.all[0]->gone);
  for (const auto* address : {"2001:db8:5::", "2001:db8:6::", "2001:db8:7::"})
    net.enter(address);
  CHECK_FALSE(honest.gone);
  net.enter("2001:db8:8::");
  CHECK(honest.gone);
}

TEST_CASE("a burst from one address loses only connections that stay idle") {
  crowd net{connection_places({.strangers = 20, .strangers_an_address = 4, .clients = 10}), {}};
  for (int i = 0; i < 6; ++i)
    net.places.busy(net.enter("balancer"));
  for (int i = 0; i < 6; ++i)
    net.enter("balancer").newcomer = true;
  net.places.trim();
  CHECK(net.places.strangers() == 12);
  for (const auto& one : net.all)
    one->newcomer = false;
  net.places.trim();
  CHECK(net.places.strangers() == 10);
  CHECK((net.all[6]->gone && net.all[7]->gone));
}

TEST_CASE("busy connections within the guaranteed number are not closed for a newcomer") {
  crowd net{connection_places({.clients = 2, .guaranteed = 2}), {}};
  for (int i = 0; i < 2; ++i) {
    CHECK(net.places.belongs_to(net.enter("a"), "a"));
    net.places.busy(*net.all.back());
  }
  CHECK_FALSE(net.places.belongs_to(net.enter("b"), "b"));
  CHECK_FALSE(net.all[0]->gone);
}

TEST_CASE("agents behind one address are counted by user once they have said who they are") {
  crowd net{connection_places({.strangers = 10, .strangers_an_address = 4, .clients = 100}), {}};
  for (int i = 0; i < 60; ++i)
    CHECK(net.places.belongs_to(net.enter("balancer"), "agent" + std::to_string(i)));
  CHECK(net.places.strangers() == 0);
  CHECK(net.places.clients() == 60);
  for (const auto& one : net.all)
    CHECK_FALSE(one->gone);
}

TEST_CASE("a user who takes all places loses idle ones to others, then busy ones, and gets no more") {
  crowd net{connection_places({.strangers = 10, .strangers_an_address = 4, .clients = 10}), {}};
  for (int i = 0; i < 8; ++i)
    CHECK(net.places.belongs_to(net.enter("a"), "greedy"));
  CHECK(net.places.crowded());
  CHECK(net.places.belongs_to(net.enter("a"), "other"));
  CHECK(net.all[0]->gone);
  for (const auto& one : net.all)
    net.places.busy(*one);
  CHECK(net.places.belongs_to(net.enter("a"), "greedy"));
  net.places.busy(*net.all.back());
  CHECK(net.places.belongs_to(net.enter("a"), "greedy"));
  net.places.busy(*net.all.back());
  CHECK(net.places.clients() == 10);
  CHECK_FALSE(net.places.belongs_to(net.enter("a"), "greedy"));
  CHECK(net.places.belongs_to(net.enter("a"), "third"));
  CHECK(net.all[1]->gone);
  CHECK(net.places.clients() == 10);
}

TEST_CASE("members find room whoever has taken the rest, and places end with their connections") {
  crowd net{connection_places({.strangers = 2, .strangers_an_address = 2, .clients = 1}), {}};
  net.places.of_member(net.enter("m"));
  net.places.of_member(net.enter("m"));
  net.enter("m");
  net.enter("m");
  net.enter("m");
  CHECK_FALSE(net.all[0]->gone);
  CHECK_FALSE(net.all[1]->gone);
  CHECK(net.places.belongs_to(*net.all[0], "whoever it speaks for"));
  CHECK(net.places.clients() == 0);
  net.all.clear();
  CHECK(net.places.strangers() == 0);
}

TEST_CASE("connections leave files for the log and the members, however few there are") {
  const auto few = places_within(1024);
  CHECK(few.clients + few.strangers <= 1024 * 5 / 8);
  CHECK(few.strangers_an_address == 64);
  CHECK(places_within(1 << 20).clients == msg::limit("clients"));
}

TEST_CASE("20,000 clients find room where there is memory, and take at most half of it elsewhere") {
  CHECK(places_within(65'536, std::uint64_t{4} << 30).clients >= 20'000);
  CHECK(places_within(65'536, std::uint64_t{160} << 20).clients == 1024);
}

TEST_CASE("an IPv4 address stands for itself in either notation, an IPv6 one for its network") {
  CHECK(address_owner("10.1.2.3") == "10.1.2.3");
  CHECK(address_owner("::ffff:10.1.2.3") == "10.1.2.3");
  CHECK(address_owner("2001:db8:1:2:3:4:5:6") == address_owner("2001:db8:1:2::1"));
  CHECK(address_owner("2001:db8:1:2::1") != address_owner("2001:db8:1:3::1"));
  CHECK(address_owner("") == "");
}

} // namespace holdfast::net::test
