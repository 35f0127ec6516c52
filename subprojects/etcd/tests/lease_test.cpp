// When leases expire.
#include "test_keyspace.hpp"

#include <doctest/doctest.h>

namespace holdfast::etcd::testing {
namespace {

using namespace std::chrono_literals;

TEST_CASE(
    "a lease lives for its TTL after a grant, a renewal or a takeover, and its keys go at one revision") {
  test_keyspace space;
  space.run("lease_grant {ID: 7 TTL: 10}");
  space.pass(9s);
  space.run("put {key: 'a' lease: 7}");
  space.run("put {key: 'b' lease: 7}");
  space.run("put {key: 'moved' lease: 7}");
  space.run("put {key: 'moved'}");
  auto left = 1000ms;
  SUBCASE("renewed") {
    CHECK(space.run<pb::LeaseResponse>("lease_keep_alive {ID: 7}").ttl() == 10);
    left = 10s;
  }
  SUBCASE("taken over") {
    space.take_over();
    left = 10s;
  }
  SUBCASE("neither") {}
  space.pass(left - 1ms);
  CHECK(space.head().keys == 3);
  const auto revision = space.head().revision;
  space.pass(1ms);
  CHECK(space.head().keys == 1);
  CHECK(space.head().revision == revision + 1);
  CHECK(space.count(table::leases) + space.count(table::lease_keys) == 0);
  CHECK(space.run<pb::LeaseResponse>("lease_keep_alive {ID: 7}").ttl() == 0);
}

TEST_CASE("an ID that one batch revokes and grants gets the new lifetime only if the batch commits") {
  test_keyspace space;
  space.run("lease_grant {ID: 7 TTL: 10}");
  space.pass(5s);
  auto batch = space.keys();
  for (const char* text : {"lease_revoke {ID: 7}", "lease_grant {ID: 7 TTL: 2}", "lease_keep_alive {ID: 7}"})
    space.add(batch, from_text<pb::Request>(text));
  auto left = 5000ms;
  SUBCASE("committed") {
    space.commit(batch);
    left = 2s;
  }
  SUBCASE("refused") {}
  space.pass(left - 1ms);
  CHECK(space.head().leases == 1);
  space.pass(1ms);
  CHECK(space.head().leases == 0);
}

TEST_CASE("the longest TTL does not overflow the clock, and a short one is raised") {
  test_keyspace space;
  space.now += std::chrono::days(3650);
  space.run("lease_grant {ID: 7 TTL: 9000000000}");
  CHECK(space.run<pb::LeaseResponse>("lease_grant {TTL: -1}").ttl() == 2);
  space.pass(2s);
  CHECK(space.head().leases == 1);
}

TEST_CASE("the fullest lease can expire") {
  test_keyspace space;
  space.run("lease_grant {ID: 7 TTL: 10}");
  std::string error;
  for (int number = 10'000; error.empty(); ++number)
    error = space.error_of("put {lease: 7 key: '" + std::string(100, 'k') + std::to_string(number) + "'}");
  CHECK(space.head().keys > 9900);
  space.pass(10s);
  CHECK(space.head().keys == 0);
}

} // namespace
} // namespace holdfast::etcd::testing
