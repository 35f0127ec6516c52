// Delivery to watches, whose index and readers lag behind the writes by random amounts.
#include "etcd/watch_set.hpp"

#include "test_keyspace.hpp"

#include <doctest/doctest.h>

#include <random>

namespace holdfast::etcd::testing {
namespace {

using namespace std::chrono_literals;
using change = std::pair<std::int64_t, std::string>; ///< revision and key

struct watch_client {
  pb::WatchCreateRequest request;
  std::vector<change> events{};
  std::int64_t complete_to = 0; ///< by the last header
  bool cancelled = false;
};

class watched_keyspace {
public:
  test_keyspace space;
  watch_index index;
  watch_set watches{index, 1, [] {}};
  std::vector<change> changes;
  std::map<std::int64_t, watch_client> clients;

  void create(const std::string& text) {
    index.advance(space.keys(), 1);
    const auto request = from_text<pb::WatchCreateRequest>(text);
    clients[watches.create(space.keys(), request, space.who).watch_id()].request = request;
  }

  /// False if no watch was behind.
  bool deliver() {
    const auto* next = watches.next_behind();
    if (next == nullptr)
      return false;
    const auto batch = read_events(space.keys(), *next, index.revision(), 1);
    for (const auto& response : batch.responses) {
      auto& client = clients.at(response.watch_id());
      client.cancelled = response.canceled();
      for (const auto& event : response.events()) {
        REQUIRE(event.kv().mod_revision() > client.complete_to);
        client.events.emplace_back(event.kv().mod_revision(), event.kv().key());
      }
      client.complete_to = response.header().revision();
    }
    watches.advance(batch);
    return true;
  }

  void catch_up() {
    while (!index.advance(space.keys(), 100) || deliver()) {
    }
  }

  [[nodiscard]] std::vector<change> owed_to(const watch_client& client, std::int64_t up_to) const {
    std::vector<change> out;
    std::ranges::copy_if(changes, std::back_inserter(out), [&](const change& one) {
      return one.first >= client.request.start_revision() && one.first <= up_to &&
             range_of(client.request).contains(one.second);
    });
    return out;
  }
};

void write_randomly(watched_keyspace& watched, std::mt19937& random) {
  constexpr std::array names{"a", "a/", "a/1", "a/2", "a0", "b"};
  std::string text = "txn {";
  const auto revision = watched.space.head().revision + 1;
  for (auto at = random() % names.size(); at < names.size(); at += 1 + random() % 4) {
    text += std::string("success {request_put {key: '") + names.at(at) + "' value: '" +
            std::string(random() % 8000, 'v') + "'}} ";
    watched.changes.emplace_back(revision, names.at(at));
  }
  watched.space.run(text + "}");
}

void create_randomly(watched_keyspace& watched, std::mt19937& random) {
  constexpr std::array ranges{"key: 'a'", "key: 'a/' range_end: 'a0'", "key: 'a/2' range_end: '\\0'",
                              "key: 'a' range_end: 'a/2'", "key: 'a/2' range_end: 'a0'"};
  const auto start = watched.space.head().revision + 3 - static_cast<std::int64_t>(random() % 15);
  watched.create(std::string(ranges.at(random() % ranges.size())) +
                 " start_revision: " + std::to_string(std::max<std::int64_t>(start, 1)));
}

TEST_CASE(
    "a watch gets every event once and in order or is cancelled, and no progress notice precedes an event") {
  std::size_t cancelled = 0;
  std::size_t notices = 0;
  for (unsigned seed = 1; seed <= 15; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    watched_keyspace watched;
    for (int step = 0; step < 600; ++step) {
      const auto choice = random() % 100;
      if (choice < 15) {
        write_randomly(watched, random);
      } else if (choice < 17) {
        create_randomly(watched, random);
      } else if (choice < 18) {
        static_cast<void>(watched.space.error_of(
            "compact {revision: " + std::to_string(watched.space.head().revision) + "}"));
      } else if (choice < 25) {
        watched.space.pass(400ms);
      } else if (choice < 40) {
        watched.index.advance(watched.space.keys(), 1 + random() % 5);
      } else if (const auto notice =
                     watched.deliver() ? std::nullopt : watched.watches.progress(watched.space.keys())) {
        ++notices;
        for (const auto& [id, client] : watched.clients)
          REQUIRE(
              (client.cancelled || client.events == watched.owed_to(client, notice->header().revision())));
      }
    }
    watched.catch_up();
    for (const auto& [id, client] : watched.clients) {
      const auto last = client.events.empty() ? 0 : client.events.back().first;
      REQUIRE(client.events == watched.owed_to(client, client.cancelled ? last : newest_revision));
      cancelled += client.cancelled ? 1 : 0;
    }
  }
  CHECK(cancelled > 10);
  CHECK(notices > 100);
}

TEST_CASE("an open watch outlives a compaction that overtakes it, but not a new timeline") {
  watched_keyspace watched;
  watched.create("key: 'a'");
  watched.catch_up();
  for (int put = 0; put < 3; ++put)
    watched.space.run("put {key: 'a'}");
  watched.space.run("compact {revision: 4}");
  watched.space.pass(0s);
  watched.create("key: 'a' start_revision: 3");
  watched.catch_up();
  CHECK(watched.clients.at(0).events.size() == 3);
  CHECK(watched.clients.at(1).cancelled);
  watched.space.take_over({.line = {.restore = 1}});
  watched.catch_up();
  CHECK(watched.clients.at(0).cancelled);
}

TEST_CASE("a watch from the compacted revision gets all of its events") {
  watched_keyspace watched;
  watched.space.run("put {key: 'b'}");
  watched.space.run(
      R"(txn {success {request_put {key: 'a'}} success {request_delete_range {key: 'a' range_end: '\0'}}})");
  watched.space.run("compact {revision: 3}");
  watched.space.pass(0s);
  watched.space.pass(1s);
  watched.create("key: 'a' range_end: 'c' start_revision: 3");
  watched.catch_up();
  CHECK(watched.clients.at(0).events == std::vector<change>{{3, "a"}, {3, "a"}, {3, "b"}});
}

TEST_CASE("a watch that starts in the future holds back progress notices") {
  watched_keyspace watched;
  watched.create("key: 'a' start_revision: 3 progress_notify: true");
  watched.catch_up();
  CHECK_FALSE(watched.watches.progress(watched.space.keys()));
  CHECK(watched.watches.progress_notices(watched.space.keys()).empty());
  watched.space.run("put {key: 'a'}");
  watched.catch_up();
  CHECK(watched.watches.progress_notices(watched.space.keys()).at(0).header().revision() == 2);
}

} // namespace
} // namespace holdfast::etcd::testing
