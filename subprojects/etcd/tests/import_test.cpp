// The steps of an import, repeated and abandoned.
#include "test_keyspace.hpp"

#include <doctest/doctest.h>

namespace holdfast::etcd::testing {
namespace {

using namespace std::chrono_literals;

/// The keyspace has had the key before, so the copy is appended to a history.
void import_two_keys(test_keyspace& space) {
  space.run("put {key: 'a'}");
  CHECK(space.error_of("import_step {id: 1 step: BEGIN}").find("1 keys") != std::string::npos);
  space.run("delete_range {key: 'a'}");
  for (int repeat = 0; repeat < 2; ++repeat) {
    space.run("import_step {id: 1 step: BEGIN}");
    space.run("import_step {id: 1 step: ADD leases {ID: 7 TTL: 5} "
              "kvs {key: 'a' value: 'v' create_revision: 2 mod_revision: 40 version: 3 lease: 7} "
              "kvs {key: 'b' create_revision: 9 mod_revision: 9 version: 1}}");
  }
  CHECK(space.error_of("range {key: 'a'}").find("imported") != std::string::npos);
  CHECK(space.error_of("import_step {id: 2 step: BEGIN}").find("another import") != std::string::npos);
}

TEST_CASE("an import keeps revisions and leases, and continues above the source") {
  test_keyspace space;
  import_two_keys(space);
  space.pass(20s);
  CHECK_FALSE(space.error_of("import_step {id: 1 step: FINISH revision: 39}").empty());
  for (int repeat = 0; repeat < 2; ++repeat)
    CHECK(space.run("import_step {id: 1 step: FINISH revision: 50}").header().revision() == 51);
  CHECK_FALSE(space.error_of("import_step {id: 1 step: ABORT}").empty());
  space.pass(0s);
  space.pass(4s);
  CHECK(space.run<pb::RangeResponse>("range {key: 'a'}").kvs(0).ShortDebugString() ==
        R"(key: "a" create_revision: 2 mod_revision: 40 version: 3 value: "v" lease: 7)");
  CHECK(space.count(table::history) == 2);
  space.pass(1s);
  CHECK(space.head().keys == 1);
}

TEST_CASE("an import that does not finish leaves nothing") {
  test_keyspace space;
  import_two_keys(space);
  space.pass(0s);
  SUBCASE("aborted") {
    space.run("import_step {id: 1 step: ABORT}");
  }
  SUBCASE("abandoned") {
    space.pass(30s);
  }
  SUBCASE("restored") {
    space.take_over({.line = {.restore = 1}});
  }
  space.pass(0s);
  CHECK(space.error_of("import_step {id: 1 step: FINISH revision: 50}").find("discarded") !=
        std::string::npos);
  space.run("put {key: 'c'}");
  space.run("compact {revision: " + std::to_string(space.head().revision) + "}");
  space.pass(1s);
  space.pass(1s);
  space.pass(1s);
  CHECK(space.count(table::history) == 1);
  CHECK(space.count(table::keys) == 1);
  CHECK(space.count(table::leases) + space.count(table::lease_keys) == 0);
  CHECK(space.head().bytes == space.head().live_bytes);
}

} // namespace
} // namespace holdfast::etcd::testing
