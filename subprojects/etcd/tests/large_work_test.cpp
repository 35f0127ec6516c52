// Deferred deletions, pipelined batches, and the shortcuts of reads. Each is compared with the plain way.
#include "etcd/deletion.hpp"
#include "etcd/range_encoder.hpp"
#include "etcd/watch_set.hpp"
#include "test_keyspace.hpp"

#include <doctest/doctest.h>

#include <random>

namespace holdfast::etcd::testing {
namespace {

using namespace std::chrono_literals;

void put_numbered(test_keyspace& space, const std::string& prefix, int count, std::int64_t lease = 0) {
  for (int number = 0; number < count;) {
    auto batch = space.keys();
    for (revision_writer writer(batch); number < count && !batch.batch_is_full(); ++number)
      writer.put(prefix + std::to_string(10'000 + number), "value", lease, {});
    space.commit(batch);
  }
}

std::string all_keys_of(keyspace keys) {
  return execute(keys, from_text<pb::Request>("range {key: 'a' range_end: 'z'}"), {everything()})
      ->SerializeAsString();
}

std::string numbered_change(std::mt19937& random) {
  const auto key = "{key: 'k" + std::to_string(10'000 + random() % 2500) + "'}";
  return (random() % 3 == 0 ? "delete_range " : "put ") + key;
}

TEST_CASE("a deferred deletion has the result of a direct one, and shows nothing before its end") {
  for (
      const char* request :
      {"delete_range {key: 'k10001' range_end: 'l' prev_kv: true}", "lease_revoke {ID: 7}",
       R"(txn {success {request_put {key: 'k10003'}} success {request_delete_range {key: 'k' range_end: '\0'}}
           success {request_put {key: 'k10005' prev_kv: true}} success {request_range {key: 'a' range_end: 'z'}}
           success {request_range {key: 'k10006' revision: 9}} success {request_delete_range {key: 'b' range_end: 'k10004'}}})"}) {
    CAPTURE(request);
    test_keyspace direct;
    test_keyspace deferred;
    deferred.allows_large = true;
    for (auto* space : {&direct, &deferred}) {
      space->run("lease_grant {ID: 7 TTL: 10}");
      put_numbered(*space, "b", 10);
      put_numbered(*space, "k", 11'000);
      put_numbered(*space, std::string(95, 'm'), 9000, 7);
    }
    const auto before = all_keys_of(deferred.keys());
    REQUIRE((deferred.run(request).SerializeAsString() == direct.run(request).SerializeAsString()));
    int entries = 0;
    for (auto batch = deferred.keys(); continue_deletion(batch); batch = deferred.keys(), ++entries) {
      REQUIRE((all_keys_of(deferred.keys()) == before));
      deferred.commit(batch);
    }
    CHECK(entries > 1);
    CHECK((all_keys_of(deferred.keys()) == all_keys_of(direct.keys())));
    CHECK((deferred.head() == direct.head()));
    for (const auto which : {table::history, table::lease_keys, table::state})
      CHECK(deferred.count(which) == direct.count(which));
  }
}

TEST_CASE("long names need format 5, and can expire and be swept without it") {
  test_keyspace space;
  space.run("lease_grant {ID: 7 TTL: 10}");
  CHECK_THROWS_AS(put_numbered(space, std::string(1000, 'k'), 1), status);
  space.allows_large = true;
  put_numbered(space, std::string(32'000, 'k'), 400, 7);
  space.allows_large = false;
  space.pass(10s);
  space.run("put {key: 'a'}");
  space.run("compact {revision: " + std::to_string(space.head().revision) + "}");
  space.pass(0s);
  space.pass(1s);
  CHECK(space.count(table::keys) == 1);
}

TEST_CASE("a batch sees the proposed ones, however many of them its view has") {
  std::mt19937 random(1);
  test_keyspace space;
  std::vector<keyspace> applied{space.keys()};
  std::vector<std::shared_ptr<const keyspace>> proposed;
  for (msg::proposal_id round = 1; round <= 12; ++round) {
    auto batch = space.keys();
    for (int left = 300; left > 0; --left)
      space.add(batch, from_text<pb::Request>(numbered_change(random)));
    retain_from(batch.head, batch.head.revision);
    sweep(batch, 1000);
    space.commit(batch);
    proposed.push_back(std::move(batch).into_proposed());
    applied.push_back(space.keys());
    auto keys = applied.at(random() % applied.size());
    for (const auto& one : proposed)
      keys.continue_after(one, round);
    REQUIRE((all_keys_of(keys) == all_keys_of(space.keys())));
    CHECK(msg::proposal_of(keys.to_transaction().preconditions.at(0).rev) == round);
  }
}

TEST_CASE("a lease that a batch in flight grants again does not expire by its old deadline") {
  test_keyspace space;
  space.run("lease_grant {ID: 7 TTL: 5}");
  renewal_book book;
  auto& timers = space.owner->timers;
  book.begin_batch(timers, space.keys(), space.now);
  book.note_grants({7});
  book.begin_batch(timers, space.keys(), space.now + 5s);
  CHECK(timers.due(space.now + 5s, 1).empty());
  book.end_batch(); // the grant has failed
  book.begin_batch(timers, space.keys(), space.now + 5s);
  CHECK(timers.due(space.now + 5s, 1).size() == 1);
}

TEST_CASE("remembered counts are exact at later and earlier revisions") {
  std::mt19937 random(2);
  test_keyspace space;
  put_numbered(space, "k", 2000);
  count_cache counts;
  for (int round = 0; round < 40; ++round) {
    for (int left = 20; left > 0; --left)
      space.run(numbered_change(random));
    auto request = from_text<pb::RangeRequest>("key: 'k1005' range_end: 'k122' limit: 300");
    request.set_revision(std::uniform_int_distribution<std::int64_t>(2, space.head().revision)(random));
    for (bool more = true; more;) {
      const auto page = select_range(space.keys(), request, &counts);
      REQUIRE(page.count == select_range(space.keys(), request).count);
      request.set_key(std::string(page.found.back().name) + '\0');
      more = page.more;
    }
  }
}

TEST_CASE("watches that share the index get the same events, in fewer steps") {
  std::mt19937 random(3);
  test_keyspace space;
  history_index shared;
  std::map<const history_index*, int> steps;
  for (int round = 0; round < 60; ++round) {
    for (int left = 200; left > 0; --left)
      space.run(numbered_change(random));
    if (round % 20 == 19)
      space.run("delete_range {key: 'k' range_end: 'l'}");
    const auto head = space.head();
    watch wanted;
    wanted.key = "k" + std::to_string(10'000 + random() % 2500);
    wanted.range_end = round % 2 == 0 ? "" : wanted.key.substr(0, 4) + "z";
    wanted.cluster_id = head.cluster_id;
    wanted.next = std::uniform_int_distribution<std::int64_t>(2, head.revision / 2)(random);
    const auto events = [&](history_index* index) {
      std::string out;
      for (auto of = wanted; of.next < head.revision; ++steps[index]) {
        const auto batch = read_events(space.keys(), of, head.revision - 1, 1, index);
        for (const auto& response : batch.responses)
          for (const auto& event : response.events())
            out += event.SerializeAsString();
        of.next = batch.next;
      }
      return out;
    };
    REQUIRE((events(&shared) == events(nullptr)));
  }
  CHECK(steps[&shared] < steps[nullptr] * 2 / 3);
}

TEST_CASE("a watch that would lose its previous values is cancelled") {
  test_keyspace space;
  watch wanted;
  wanted.key = "a";
  wanted.next = 3;
  wanted.prev_kv = true;
  wanted.cluster_id = space.head().cluster_id;
  for (const char* text : {"put {key: 'a'}", "delete_range {key: 'a'}", "compact {revision: 3}"})
    space.run(text);
  space.pass(0s);
  CHECK(read_events(space.keys(), wanted, 3, 1).responses.at(0).events(0).has_prev_kv());
  space.pass(1s);
  CHECK(read_events(space.keys(), wanted, 3, 1).responses.at(0).compact_revision() == 3);
}

TEST_CASE("the pieces of a range are the bytes that protobuf writes") {
  test_keyspace space;
  space.run("lease_grant {ID: -7 TTL: 10}");
  put_numbered(space, std::string(900, 'k'), 1000, -7);
  for (const std::string fields : {"", "limit: 900", "limit: 1 keys_only: true", "count_only: true"}) {
    const auto text = "key: 'a' range_end: 'z' " + fields;
    const auto request = from_text<pb::RangeRequest>(text);
    const auto whole = space.run<pb::RangeResponse>("range {" + text + "}");
    for (const auto how : {encoding::grpc, encoding::json}) {
      const range_encoder encoder(select_range(space.keys(), request), whole.header(),
                                  {how, false, request.keys_only(), fields.empty() ? 0 : SIZE_MAX});
      std::string bytes;
      for (range_encoder::piece piece{"", 0}; piece.next; bytes += piece.bytes)
        piece = encoder.piece_at(*piece.next, space.keys());
      CHECK((bytes == encode(whole, how, false)));
    }
  }
}

TEST_CASE("a revision arrives in fragments that are built one at a time") {
  test_keyspace space;
  for (int number = 0; number < 10; ++number)
    space.run("put {key: 'k" + std::to_string(number) + "' value: '" + std::string(400'000, 'v') + "'}");
  space.run("delete_range {key: 'k' range_end: 'l'}");
  space.run("put {key: 'k0'}");
  watch wanted;
  wanted.key = "k";
  wanted.range_end = "l";
  wanted.next = 12;
  wanted.cluster_id = space.head().cluster_id;
  wanted.prev_kv = wanted.fragment = true;
  std::vector<std::pair<int, bool>> sent;
  while (wanted.next <= 13) {
    const auto batch = read_events(space.keys(), wanted, 13, 1);
    REQUIRE(batch.responses.size() == 1);
    sent.emplace_back(batch.responses[0].events_size(), batch.responses[0].fragment());
    wanted.next = batch.next;
    wanted.ordinal = batch.ordinal;
  }
  CHECK(sent == decltype(sent){{3, true}, {3, true}, {3, true}, {1, false}, {1, false}});
}

TEST_CASE("while history is removed, only writes that add much of it wait, and a flood only for itself") {
  test_keyspace space;
  const auto large = " value: '" + std::string(100'000, 'v') + "'}";
  space.run("put {key: 'old'" + large);
  history_throttle throttle;
  const auto admits = [&](const std::string& user, const std::string& request) {
    auto batch = space.keys();
    batch.room.history = limits::mib;
    const auto before = batch.head;
    space.add(batch, from_text<pb::Request>(request));
    return throttle.admits(user, before, batch);
  };
  CHECK_FALSE(admits("flood", "put {key: 'old'" + large));
  int admitted = 0;
  while (admitted < 100 && admits("flood", "put {key: 'new'" + large))
    ++admitted;
  CHECK(admitted == 20);
  CHECK(admits("flood", "delete_range {key: 'old'}"));
  CHECK(admits("flood", "lease_grant {TTL: 10}"));
  CHECK(admits("quiet", "put {key: 'new'" + large));
}

TEST_CASE("a lease's keys are checked claim by claim") {
  struct two_prefixes final : permissions {
    [[nodiscard]] bool may(std::string_view, std::string_view specific) const override {
      ++questions;
      return specific.starts_with("a/") || specific.starts_with("c/") || specific == "b";
    }
    [[nodiscard]] bool may_some(std::string_view) const override { return true; }
    mutable int questions = 0;
  } who;
  test_keyspace space;
  space.run("lease_grant {ID: -1 TTL: 10}");
  put_numbered(space, "a/", 500, -1);
  put_numbered(space, "c/", 500, -1);
  space.run("put {key: 'b' lease: -1}");
  const auto request = from_text<pb::Request>("lease_revoke {ID: -1}");
  authorize(space.keys(), request, who);
  CHECK(who.questions < 20);
  for (const std::string foreign : {"a", "a0", "b0", "d"}) {
    auto keys = space.keys();
    space.add(keys, from_text<pb::Request>("put {key: '" + foreign + "' lease: -1}"));
    CHECK_THROWS_AS(authorize(keys, request, who), denial);
  }
}

} // namespace
} // namespace holdfast::etcd::testing
