// Past revisions, compaction and the quota.
#include "test_keyspace.hpp"

#include <doctest/doctest.h>

#include <random>

namespace holdfast::etcd::testing {
namespace {

using namespace std::chrono_literals;
using contents = std::map<std::string, std::string>;

contents contents_at(const keyspace& keys, std::int64_t revision) {
  std::vector<key_version> found;
  collect_range(keys, {"a", "z"}, revision, SIZE_MAX, found);
  contents out;
  for (const auto& one : found)
    out.emplace(one.name, one.value);
  return out;
}

/// Applies a random change to the model too. Some change one key twice in a revision.
std::string random_change(std::mt19937& random, contents& model) {
  const std::string key(1, static_cast<char>('a' + random() % 6));
  const auto value = std::to_string(random());
  const auto put = "key: '" + key + "' value: '" + value + "'";
  switch (random() % 4) {
  case 0:
    model.erase(key);
    return "delete_range {key: '" + key + "'}";
  case 1:
    model.erase(model.lower_bound(key), model.end());
    return "txn {success {request_put {" + put + "}} success {request_delete_range {key: '" + key +
           "' range_end: '\\0'}}}";
  default:
    model[key] = value;
    return "put {" + put + "}";
  }
}

TEST_CASE("every revision since the compaction can be read, in any batches and at any stage of the sweep") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    test_keyspace space;
    contents model;
    std::map<std::int64_t, contents> past{{1, {}}};
    for (int round = 0; round < 60; ++round) {
      auto batch = space.keys();
      for (auto left = random() % 6; left > 0; --left) {
        space.add(batch, from_text<pb::Request>(random_change(random, model)));
        past[batch.head.revision] = model;
      }
      auto& head = batch.head;
      if (random() % 5 == 0) {
        head.compacted = std::uniform_int_distribution(head.compacted, head.revision)(random);
        retain_from(head, head.compacted);
      }
      sweep(batch, 1 + random() % 4);
      space.commit(batch);
      for (auto at = past.lower_bound(head.compacted); at != past.end(); ++at)
        REQUIRE(contents_at(space.keys(), at->first) == at->second);
    }
    space.run("put {key: 'a'}");
    space.run("compact {revision: " + std::to_string(space.head().revision) + "}");
    space.pass(0s);
    space.pass(1s);
    model["a"];
    CHECK(space.count(table::history) == model.size());
    CHECK(space.count(table::keys) == model.size());
    CHECK(space.head().keys == model.size());
    CHECK(space.head().bytes == space.head().live_bytes);
  }
}

TEST_CASE("a batch conflicts with any write since its view, and a refused request leaves nothing in it") {
  test_keyspace space;
  auto first = space.keys();
  auto second = space.keys();
  space.add(first, from_text<pb::Request>("put {key: 'a'}"));
  space.commit(first);
  CHECK_FALSE(second.is_current_in(*space.store.view()));
  CHECK_THROWS_AS(space.commit(second), std::logic_error);

  test_keyspace small(1000);
  auto batch = small.keys();
  const auto large = "value: '" + std::string(900, 'x') + "'";
  CHECK_THROWS_WITH(small.add(batch, from_text<pb::Request>("txn {success {request_put {key: 'a'}} "
                                                            "success {request_put {key: 'b' " +
                                                            large + "}}}")),
                    "etcdserver: mvcc: database space exceeded");
  CHECK_FALSE(batch.has_changes());
}

TEST_CASE("history is kept for its time") {
  test_keyspace space;
  space.run("put {key: 'a'}");
  space.run("put {key: 'a'}");
  space.pass(0s);
  space.pass(30min);
  space.run("put {key: 'a'}");
  space.pass(29min);
  CHECK(space.head().compacted == 0);
  space.pass(1min);
  CHECK(space.head().compacted == 3);
}

} // namespace
} // namespace holdfast::etcd::testing
