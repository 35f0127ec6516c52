#include "objects/keys/key_deadlines.hpp"

#include <doctest/doctest.h>

TEST_CASE("key deadlines: a key is due one lifetime after its last renewal") {
  using namespace std::chrono_literals;
  holdfast::api::key_deadlines keys;
  const holdfast::api::key_deadlines::time_point start{1h};
  keys.start({"a", 5}, 3s, false, start);
  CHECK(keys.renew({"a", 5}, start + 2s));
  keys.start({"a", 4}, 1s, false, start); // late news of an older revision
  keys.forget({"a", 4});
  CHECK(keys.due(start + 5s - 1ns, 9).empty());
  CHECK(keys.due(start + 5s, 9).size() == 1);
  CHECK_FALSE(keys.renew({"a", 5}, start + 5s)); // its deletion may already be in the log
  keys.start({"a", 6}, 3s, true, start + 5s);
  CHECK_FALSE(keys.renew({"a", 6}, start + 6s));
  CHECK(keys.next() == start + 8s);
  keys.forget({"a", 6});
  CHECK(keys.due(start + 1h, 9).empty());
}
