// When leases expire.
#include "etcd/limits.hpp"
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

TEST_CASE("a renewal during a batch is taken only if that batch cannot end the lease") {
  test_keyspace space;
  for (const char* text :
       {"lease_grant {ID: 1 TTL: 5}", "lease_grant {ID: 2 TTL: 7}", "lease_grant {ID: 3 TTL: 60}"})
    space.run(text);
  renewal_book book;
  const auto horizon = space.now + 6s; // a renewal has waited since then
  space.now += 8s;
  book.begin_batch(space.owner->timers, space.keys(), horizon);
  CHECK_FALSE(book.note(1, space.now));
  CHECK(book.note(2, space.now));
  auto batch = space.keys();
  space.owner->run(batch, space.now);
  space.add(batch, from_text<pb::Request>("lease_revoke {ID: 3}"));
  book.note_proposal(batch, space.keys());
  CHECK_FALSE(book.note(3, space.now));
  space.commit(batch);
  for (const auto span : {6999ms, 1ms}) {
    CHECK(space.head().leases == 1);
    book.end_batch();
    book.begin_batch(space.owner->timers, space.keys(), space.now + span);
    space.pass(span);
  }
  CHECK(space.head().leases == 0);
}

TEST_CASE("a user who takes all leases leaves some for others") {
  test_keyspace space;
  auto keys = space.keys();
  keys.head.leases = limits::leases - 5;
  lease_reserve reserve;
  std::uint64_t number = 0;
  const lease_clock clock{space.owner->timers, space.now, [&number] { return number += 2; }};
  const auto request = from_text<pb::Request>("lease_grant {TTL: 10}");
  const auto take_all = [&](const std::string& user) {
    const auto before = keys.head.leases;
    try {
      while (execute(keys, request, {space.who, 0, &clock, &reserve, user})) {
      }
    } catch (const status& error) {
      CHECK(error.number == code::resource_exhausted);
    }
    return keys.head.leases - before;
  };
  CHECK(take_all("leaking") == 1005);
  revoke_lease(keys, 100);
  CHECK(take_all("leaking") == 1);
  for (int user = 1; user <= 10; ++user)
    CHECK(take_all(std::to_string(user)) == (user < 10 ? 1000 : 0));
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
