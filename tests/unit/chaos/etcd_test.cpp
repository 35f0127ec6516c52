// The checkers of the etcd protocol, on histories that are right and on such that must be caught.
#include "tools/chaos/checks/etcd_checks.hpp"
#include "tools/chaos/checks/judge.hpp"
#include "tools/chaos/client/etcd_json.hpp"
#include "tools/chaos/scenario/scenario_parser.hpp"
#include "tools/chaos/workload/etcd_requests.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace holdfast::chaos::etcd_test {

constexpr std::int64_t second = 1'000'000'000;

etcd_request put(std::string key, int value, std::int64_t lease = 0) {
  return {.verb = etcd_verb::put, .key = std::move(key), .value = std::to_string(value), .lease = lease};
}
etcd_request get(std::string key) {
  return {.key = std::move(key)};
}
etcd_request remove(std::string key) {
  return {.verb = etcd_verb::remove, .key = std::move(key)};
}
etcd_request txn(std::vector<etcd_compare> compares, std::vector<etcd_request> success,
                 std::vector<etcd_request> failure = {}) {
  return {.verb = etcd_verb::txn,
          .compares = std::move(compares),
          .success = std::move(success),
          .failure = std::move(failure)};
}
etcd_compare absent(std::string key) {
  return {.field = etcd_field::version, .operand = {.name = std::move(key)}};
}

/// Makes the history of a correct server, one call after the other, with one watcher. The tests then falsify it.
struct server {
  etcd_history all{.streams = {{.from = 2}}};
  etcd_state state;
  std::int64_t revision = 1;
  std::int64_t now = 0;

  etcd_call call(op_outcome outcome = op_outcome::ok) {
    now += 10;
    return {.outcome = outcome, .called = now - 5, .returned = now, .revision = revision};
  }
  void commit(const etcd_keys& changes) {
    ++revision;
    apply_changes(changes, state);
    all.streams.front().responses.push_back({.received = now + 10, .events = changes});
  }
  etcd_operation& run(const etcd_request& request, op_outcome outcome = op_outcome::ok) {
    auto effect = effect_of(request, state, revision + 1);
    if (!effect.changes.empty())
      commit(effect.changes);
    if (outcome != op_outcome::ok)
      effect.results.clear();
    return all.operations.emplace_back(etcd_operation{request, call(outcome), effect.results});
  }
  lease_operation& lease(lease_verb verb, op_outcome outcome = op_outcome::ok) {
    return all.leases.emplace_back(lease_operation{verb, 7, call(outcome), 2});
  }
  void grant_with_keys() {
    lease(lease_verb::grant);
    run(txn({}, {put("x", 1, 7), put("y", 2, 7)}));
  }
  void delete_leased_keys() {
    commit({{.name = "x", .modified = revision + 1}, {.name = "y", .modified = revision + 1}});
  }
  std::vector<watch_response>& responses() { return all.streams.back().responses; }

  [[nodiscard]] etcd_findings serializable() const { return check_etcd_serializable(all).findings; }
  [[nodiscard]] etcd_findings leases() const {
    return check_etcd_leases(all, check_etcd_serializable(all).revisions);
  }
  [[nodiscard]] etcd_findings watches() const {
    return check_etcd_watches(all, check_etcd_serializable(all).revisions);
  }
};

bool reports(const etcd_findings& found, const std::string& text) {
  return std::ranges::any_of(found.violations,
                             [&](const auto& line) { return line.find(text) != std::string::npos; });
}

TEST_CASE("etcd model: reads see the writes of their transaction, and nested compares do not") {
  const etcd_state before{{"b", {"b", "1", 2, 3, 2}}};
  const auto effect =
      effect_of(txn({absent("a")}, {put("a", 5), txn({absent("a")}, {put("b", 6), get("b")}, {remove("b")})}),
                before, 9);
  CHECK(effect.changes == etcd_keys{{"a", "5", 9, 9, 1}, {"b", "6", 2, 9, 3}});
  CHECK(effect.results.back().keys == etcd_keys{effect.changes.back()});
  CHECK(!effect_of(txn({{.operand = {.name = "a"}}}, {}), before, 9).results.front().succeeded);
}

TEST_CASE("etcd-serializable: random requests pass, also with unknown outcomes") {
  server one;
  etcd_requests requests(3, 1);
  for (int i = 0; i < 500; ++i)
    requests.learn(one.run(requests.draw().request, i % 7 == 0 ? op_outcome::unknown : op_outcome::ok));
  CHECK(one.serializable().violations.empty());
  CHECK(one.serializable().missing.empty());
  CHECK(one.watches().violations.empty());
}

TEST_CASE("etcd-serializable: responses and revisions") {
  server one;
  one.run(put("a", 1));
  const auto old = one.run(get("a"));
  one.run(put("a", 2));
  auto& read = one.run(get("a"));
  REQUIRE(one.serializable().violations.empty());

  SUBCASE("a read that differs from the state at its revision") {
    read.results = old.results;
    CHECK(reports(one.serializable(), "expected [get 1 [a=2"));
    read.past_revision = 2;
    CHECK(one.serializable().violations.empty());
  }
  SUBCASE("a stale read") {
    read.results = old.results;
    read.call.revision = old.call.revision;
    CHECK(reports(one.serializable(), "before the call"));
    CHECK(reports(one.serializable(), "a is not linearizable"));
    read.serializable = true;
    CHECK(one.serializable().violations.empty());
  }
  SUBCASE("changes out of the order of real time") {
    auto& last = one.run(put("b", 3));
    last.call.called = last.call.returned = 0;
    CHECK(reports(one.serializable(), "before the call"));
  }
  SUBCASE("two changes with one revision") {
    one.run(put("b", 3)).call.revision = 3;
    CHECK(reports(one.serializable(), "the same revision"));
  }
  SUBCASE("a skipped revision") {
    ++one.revision;
    one.run(put("b", 3));
    CHECK(reports(one.serializable(), "revisions 4 to 4"));
  }
  SUBCASE("the wrong branch") {
    one.run(txn({}, {put("b", 3)})).request.compares.push_back(absent("a"));
    CHECK(reports(one.serializable(), "expected [else]"));
  }
}

TEST_CASE(
    "etcd-serializable: a request with an unknown outcome takes effect wholly, once, and after its call") {
  server one;
  auto& op = one.run(txn({}, {put("a", 1), put("b", 2)}), op_outcome::unknown);
  REQUIRE(one.serializable().violations.empty());
  SUBCASE("refused") {
    op.call.outcome = op_outcome::refused;
  }
  SUBCASE("in part") {
    one.responses().back().events.pop_back();
  }
  SUBCASE("too early") {
    op.call.called = second;
  }
  SUBCASE("twice") {
    one.commit(effect_of(op.request, one.state, 3).changes);
  }
  CHECK(reports(one.serializable(), "no request and no lease explains"));
}

TEST_CASE("etcd-serializable: the keys of a lease vanish together") {
  server one;
  one.grant_with_keys();
  one.delete_leased_keys();
  CHECK(one.serializable().violations.empty());
  one.responses().back().events.pop_back();
  CHECK(reports(one.serializable(), "no request and no lease explains"));
}

TEST_CASE("etcd-leases: the TTL counts from the call of the last acknowledged renewal") {
  server one;
  one.grant_with_keys();
  one.now = second;
  one.lease(lease_verb::keep_alive);
  one.now = 5 * second / 2;
  SUBCASE("the lease is reported gone") {
    one.lease(lease_verb::time_to_live).gone = true;
  }
  SUBCASE("its keys are deleted") {
    one.delete_leased_keys();
  }
  CHECK(reports(one.leases(), "ms early"));
  one.all.leases[1].call.outcome = op_outcome::unknown;
  CHECK(one.leases().violations.empty());
}

TEST_CASE("etcd-leases: a revocation ends the promise, unless it was refused") {
  server one;
  one.grant_with_keys();
  auto& revoke = one.lease(lease_verb::revoke, op_outcome::unknown);
  one.delete_leased_keys();
  CHECK(one.leases().violations.empty());
  revoke.call.outcome = op_outcome::refused;
  CHECK(reports(one.leases(), "ms early"));
  revoke.call.outcome = op_outcome::ok;
  CHECK(reports(one.leases(), "keys lasted until revision 3"));
}

TEST_CASE("etcd-leases: an abandoned lease and its keys must expire") {
  server one;
  one.grant_with_keys();
  one.now = 3 * second;
  one.all.final_revision = one.run(put("a", 3)).call.revision;
  CHECK(reports(one.leases(), "never expired"));
  one.lease(lease_verb::time_to_live).gone = true;
  CHECK(reports(one.leases(), "never deleted"));
  one.delete_leased_keys();
  CHECK(one.leases().violations.empty());
}

TEST_CASE("etcd-watches: each event once, in order, and with its whole revision") {
  server one;
  one.run(put("a", 1));
  one.run(txn({}, {put("a", 2), put("b", 3)}), op_outcome::unknown); // known only through the first watcher
  one.all.final_revision = one.run(remove("a")).call.revision;
  one.all.streams.push_back({.watcher = 1, .from = 2, .responses = one.responses()});
  auto& got = one.responses();
  REQUIRE(one.watches().violations.empty());

  SUBCASE("lost") {
    got.erase(got.begin());
  }
  SUBCASE("lost, with an unknown outcome") {
    got.erase(got.begin() + 1);
  }
  SUBCASE("lost at the end") {
    got.pop_back();
  }
  SUBCASE("repeated") {
    got.push_back(got.back());
  }
  SUBCASE("reordered") {
    std::swap(got[0], got[1]);
  }
  SUBCASE("altered") {
    got[0].events[0].value = "9";
  }
  SUBCASE("split") {
    got[2].events.insert(got[2].events.begin(), got[1].events.back());
    got[1].events.pop_back();
  }
  SUBCASE("progress ahead of events") {
    got.insert(got.begin(), {.progress = 2});
  }
  SUBCASE("outside the prefix") {
    one.all.streams.back().prefix = "a";
  }
  SUBCASE("before the start") {
    one.all.streams.back().from = 3;
  }
  CHECK(reports(one.watches(), "watcher 1"));
}

TEST_CASE("etcd-watches: only a compaction beyond the stream's position justifies a cancellation") {
  server one;
  one.run(put("a", 1));
  one.run(put("a", 2));
  auto& compaction = one.all.compactions.emplace_back(etcd_compaction{3, one.call(op_outcome::unknown)});
  one.all.streams.push_back({.watcher = 1,
                             .from = 2,
                             .responses = {{.received = one.now, .canceled = true, .compact_revision = 3}}});
  REQUIRE(one.watches().violations.empty());
  SUBCASE("refused") {
    compaction.call.outcome = op_outcome::refused;
  }
  SUBCASE("later") {
    compaction.call.called = second;
  }
  SUBCASE("of another revision") {
    compaction.revision = 2;
  }
  SUBCASE("not beyond the stream") {
    one.all.streams.back().from = 3;
  }
  CHECK(reports(one.watches(), "no compaction justifies"));
}

TEST_CASE("etcd: too short a history fails each checker, but is not the detection of a planted fault") {
  const std::string head = "scenario \"s\"\netcd\n";
  const auto verdict = judge(parse_scenario(head, "f"), {}, {}, {});
  for (const std::string name : {"etcd-serializable", "etcd-leases", "etcd-watches"}) {
    const auto check = std::ranges::find(verdict.checks, name, &check_result::name);
    REQUIRE(check != verdict.checks.end());
    CHECK(!check->passed);
    const auto expectation = "expect violation of " + name;
    CHECK(!judge(parse_scenario(head + expectation, "f"), {}, {}, {}).passed);
  }
}

TEST_CASE("etcd: the statement in a scenario") {
  const auto read = parse_scenario("scenario \"s\"\netcd clients 2 keys 3 rate 40 leases 5 watchers 6", "f");
  CHECK(read.cluster.etcd);
  CHECK(std::vector{read.etcd.clients, read.etcd.keys, read.etcd.rate, read.etcd.leases,
                    read.etcd.watchers} == std::vector{2U, 3U, 40U, 5U, 6U});
  for (const std::string wrong :
       {"etcd watchers 1", "etcd rate 0", "cluster standby members 2\netcd\npromote 2 forced"})
    CHECK_THROWS_AS(static_cast<void>(parse_scenario("scenario \"s\"\n" + wrong, "f")), scenario_error);
}

TEST_CASE("etcd gateway: what a response proves") {
  const auto outcome = [](unsigned status, const char* body) {
    return decode_reply({.answered = true, .sent = true, .status = status}, body).outcome;
  };
  CHECK(outcome(200, R"({"header":{"revision":"4"}})") == op_outcome::ok);
  CHECK(outcome(503, R"({"code":14,"message":"etcdserver: no leader"})") == op_outcome::refused);
  CHECK(outcome(503, R"({"code":14,"message":"etcdserver: request timed out"})") == op_outcome::unknown);
  CHECK(outcome(200, R"({"error":{"grpc_code":14,"message":"etcdserver: request timed out"}})") ==
        op_outcome::unknown);
  CHECK(outcome(200, "") == op_outcome::unknown);
  CHECK(decode_reply({.sent = true}, "").outcome == op_outcome::unknown);
  CHECK(decode_reply({}, "").outcome == op_outcome::refused);
}

} // namespace holdfast::chaos::etcd_test
