#include "actors/consensus/own_health.hpp"
#include "actors/consensus/role_rules.hpp"
#include "actors/consensus/successor.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <random>

using namespace holdfast;
using namespace holdfast::consensus;
using namespace std::chrono_literals;

namespace {

raft::node_id voter_id(int number) {
  return *raft::parse_node_id(std::to_string(number) + "1111111-2222-4333-8444-555555555555");
}

msg::member_digest sound_digest() {
  msg::member_digest digest;
  digest.fit = true;
  digest.sync_p99_us = 2000;
  digest.disk_free = digest.disk_size = std::uint64_t{100} << 30U;
  return digest;
}

/// An active member with two others, whose loop turns every 25 ms.
struct patient {
  own_health health;
  health_facts facts;
  msg::member_digest second = sound_digest();
  msg::member_digest third = sound_digest();
  raft::instant now{1'000'000'000};
  bool supervised = true;
  raft::duration requests_held_each_second{0};
  raft::duration late_each_second{0};
  health_verdict verdict;

  patient() {
    facts.balanced = true;
    facts.active_term = 7;
    facts.other_voters = 2;
    facts.others = {&second, &third};
    facts.host.disk_free = facts.host.disk_size = second.disk_size;
    run(1s);
  }

  void turn(raft::duration passed) {
    now = now + passed;
    if (supervised)
      health.pulse();
    health.ticked(now, 25ms);
    if (raft::duration{now.us % 1'000'000} >= requests_held_each_second)
      health.requests_turned();
    verdict = health.judge(facts, now);
  }

  /// How long it took until it was ill; `span` when it stayed well.
  raft::duration run(raft::duration span) {
    const auto began = now;
    for (int turns = 1; now - began < span; ++turns) {
      turn(turns % 30 == 0 ? 25ms + late_each_second : raft::duration{25ms});
      if (verdict.rule != 0)
        return now - began;
    }
    return span;
  }
};

role_situation ill_with(const char* rule, bool cannot_serve = false) {
  role_situation present{sound_digest(), true, false, {}};
  present.own.illness = rule;
  present.own.cannot_serve = cannot_serve;
  present.others = {{voter_id(2), sound_digest(), true, 0}, {voter_id(3), sound_digest(), true, 5}};
  return present;
}

/// 0: the role stays.
int goes_to(const role_situation& present, const past_moves& past = {}, raft::instant now = {1}) {
  const auto move = role_rules(present, past, now);
  return !move ? 0 : move->successor == voter_id(2) ? 2 : 3;
}

} // namespace

TEST_CASE("each rule makes a member ill after its time and not before, and moves the role") {
  struct row {
    unsigned rule;
    bool cannot_serve;
    raft::duration after;
    std::function<void(patient&)> harm;
  };
  const row rows[] = {
      {1, true, 0s,
       [](patient& p) { p.facts.actors.faults = {{msg::part::api, 1, "api failed for good"}}; }},
      {2, true, 0s, [](patient& p) { p.facts.actors.faults = {{msg::part::replay, 2, "replay is stuck"}}; }},
      {3, false, 2950ms, [](patient& p) { p.supervised = false; }},
      {4, true, 0s, [](patient& p) { p.facts.disk_stalled = true; }},
      {5, false, 30s, [](patient& p) { p.facts.host.sync_slow_us = 150'000; }},
      {5, false, 30s, [](patient& p) { p.facts.host.sync_slow_us = p.second.sync_p99_us = 150'000; }},
      {6, true, 0s, [](patient& p) { p.facts.disk_full = p.facts.disk_stalled = true; }},
      {6, false, 0s, [](patient& p) { p.facts.host.disk_free = 255U << 20U; }},
      {7, true, 0s, [](patient& p) { p.facts.address_trouble = "the link is down"; }},
      {7, false, 0s, [](patient& p) { p.facts.host.dead_link = "eth0"; }},
      {8, false, 0s, [](patient& p) { p.facts.listener_failures = 3; }},
      {9, false, 10s, [](patient& p) { p.late_each_second = 250ms; }},
      {10, true, 0s, [](patient& p) { p.facts.diverged = "its state differs"; }},
      {11, false, 0s, [](patient& p) { p.second.unreached_term = p.third.unreached_term = 7; }},
      {12, false, 0s, [](patient& p) { p.facts.host.check_failures = 3; }},
  };
  for (const auto& one : rows) {
    INFO("R", one.rule);
    patient member;
    one.harm(member);
    const auto took = member.run(60s);
    CHECK(took >= one.after);
    CHECK(took <= one.after + 100ms);
    CHECK(member.verdict.rule == one.rule);
    CHECK(member.verdict.cannot_serve == one.cannot_serve);
    CHECK_FALSE(member.verdict.figures.empty());
    CHECK(goes_to(ill_with(msg::move_causes[one.rule].data(), one.cannot_serve)) == 2);
  }
}

TEST_CASE("what stays below a rule, or hits all members alike, makes nobody ill") {
  const std::function<void(patient&)> noises[] = {
      [](patient& p) { p.facts.host.sync_slow_us = 99'000; },
      [](patient& p) { p.facts.host.sync_p99_us = 400'000; }, // one or two syncs
      [](patient& p) {
        p.facts.host.sync_slow_us = 150'000, p.second.sync_p99_us = p.third.sync_p99_us = 40'000;
      },
      [](patient& p) { p.facts.host.sync_slow_us = 150'000, p.facts.others.clear(); },
      [](patient& p) { p.facts.host.disk_size = 96U << 20U, p.facts.host.disk_free = 50U << 20U; },
      [](patient& p) { p.facts.host.dead_link = "eth0", p.facts.balanced = false; },
      [](patient& p) { p.facts.listener_failures = p.facts.host.check_failures = 2; },
      [](patient& p) { p.late_each_second = 190ms; },
      [](patient& p) { p.late_each_second = 250ms, p.second.signs = p.third.signs = 1U << 9U; },
      [](patient& p) { p.second.unreached_term = 7; },
      [](patient& p) { p.second.unreached_term = p.third.unreached_term = 6; },
      [](patient& p) { p.supervised = false, p.turn(1h), p.supervised = true; }, // the process stood still
  };
  for (const auto& noise : noises) {
    INFO("row ", &noise - noises);
    patient member;
    noise(member);
    CHECK(member.verdict.rule == 0);
    CHECK(member.run(120s) == 120s);
  }
}

TEST_CASE(
    "C-22: the first member whose health check passes again is not yet taken to be free of the trouble") {
  patient member;
  member.facts.host.check_failures = 3;
  member.turn(25ms);
  member.facts.host.check_failures = 0;
  member.run(6s);
  CHECK(member.verdict.rule == 0);
  CHECK(member.verdict.signs == 1U << 12U);
  member.run(1s);
  CHECK(member.verdict.signs == 0);
}

TEST_CASE(
    "C-22, PRE-12: the successor is the least ill, then the least behind, and never one that is barred") {
  const std::function<void(msg::member_digest&)> bars[] = {
      [](auto& d) { d.draining = true; }, [](auto& d) { d.crashes = 3; }, [](auto& d) { d.fit = false; },
      [](auto& d) { d.illness = "R2", d.cannot_serve = true; }};
  for (const bool cannot_serve : {false, true}) {
    for (const auto& bar : bars) {
      auto present = ill_with(cannot_serve ? "R2" : "R12", cannot_serve);
      present.needs_address = true;
      bar(*present.others[0].digest);
      CHECK(goes_to(present) == 3);
      bar(*present.others[1].digest);
      CHECK(goes_to(present) == 0);
    }
    auto present = ill_with(cannot_serve ? "R2" : "R12", cannot_serve);
    present.others[0].digest->illness = "R5";
    CHECK(goes_to(present) == 3);
    present.others[1].ready = false;
    CHECK(goes_to(present) == 2); // a slow member can do more than one that has lost a duty
    present.others[0].digest->illness = "R12";
    CHECK(goes_to(present) == (cannot_serve ? 2 : 0));
  }
  auto present = ill_with("R12");
  present.others[0].digest->signs = 1U << 12U; // its check has failed once so far
  CHECK(goes_to(present) == 3);
  present = ill_with("R6");
  present.own.disk_free = 200U << 20U;
  present.others[0].digest->disk_free = 300U << 20U;
  CHECK(goes_to(present) == 3);
}

TEST_CASE("a member of the last release takes over from one that is drained or broken, not from one that "
          "still serves") {
  auto present = ill_with("R12");
  present.others[0].digest.reset();
  present.others[1].digest = msg::decode_digest("\1\1")->digest;
  CHECK(goes_to(present) == 0);
  present.own.draining = true;
  CHECK(goes_to(present) == 2);
  CHECK(role_rules(present, {}, {1})->cause == "drain");
}

TEST_CASE("C-22: a member that keeps ending passes an election on, and keeps a role that it has") {
  auto present = ill_with("");
  present.own.crashes = 3;
  CHECK(goes_to(present) == 0);
  present.activated = false;
  CHECK(goes_to(present) == 2);
  present.own.crashes = 2;
  CHECK(goes_to(present) == 0);
}

TEST_CASE(
    "a planned hand-over waits for a well member that was just started, sooner than go to a drained one") {
  std::vector<successor_candidate> all(2);
  for (int at = 0; at < 2; ++at) {
    all[at].peer.id = voter_id(at + 2);
    all[at].voter = true;
  }
  all[0].linked = 1min;
  CHECK(settled_successor(all, {}) == voter_id(2));
  all[0].health = standing::barred;
  CHECK(settled_successor(all, {}) == voter_id(3));
}

TEST_CASE("one cause moves the role once a minute; after three moves it stays for an hour, or until a person "
          "moves it") {
  past_moves past;
  const raft::instant start{1'000'000};
  past.note("R3", start);
  CHECK(goes_to(ill_with("R3"), past, start + 59s) == 0);
  CHECK(goes_to(ill_with("R11"), past, start + 59s) == 2);
  CHECK(goes_to(ill_with("R3"), past, start + 61s) == 2);
  past.note("lost", start + 2min);
  past.note("R11", start + 5min);
  past.note("R9", start + 11min);
  CHECK_FALSE(past.too_often(start + 11min));
  past.note("R3", start + 14min);
  CHECK(past.too_often(start + 73min));
  CHECK(goes_to(ill_with("R5"), past, start + 73min) == 0);
  CHECK(goes_to(ill_with("R6"), past, start + 15min) == 2);
  CHECK(goes_to(ill_with("R4", true), past, start + 15min) == 2);
  CHECK(goes_to(ill_with("R5"), past, start + 75min) == 2);
  past.note("asked", start + 20min);
  CHECK(goes_to(ill_with("R5"), past, start + 20min) == 2);
  CHECK(past.counts().at("R3") == 2);
}

TEST_CASE("a failing health check moves the role every time, unless it fails wherever the role goes") {
  past_moves past;
  raft::instant now{1'000'000};
  for (int move = 0; move < 20; ++move) {
    past.note("R12", now = now + 12s);
    CHECK(goes_to(ill_with("R12"), past, now + 5s) == 2);
  }
  for (int move = 0; move < 7; ++move)
    past.note("R12", now = now + 5s);
  CHECK(goes_to(ill_with("R12"), past, now + 5s) == 0);
  CHECK(goes_to(ill_with("R12"), past, now + 61s) == 2);
}

TEST_CASE("of 10,000 random digests none moves the role to a member that is as ill or worse") {
  std::mt19937 dice(17);
  const auto one_in = [&](unsigned n) { return dice() % n == 0; };
  const auto random_digest = [&] {
    auto digest = sound_digest();
    digest.illness = one_in(2) ? "" : msg::rule_name(static_cast<unsigned>(1 + dice() % msg::rule_count));
    digest.cannot_serve = !digest.illness.empty() && one_in(3);
    digest.signs = static_cast<std::uint16_t>(dice() & dice() & dice());
    digest.draining = one_in(10);
    digest.crashes = static_cast<std::uint32_t>(one_in(3) ? dice() % 5 : 0);
    digest.fit = !one_in(8);
    return digest;
  };
  const auto badness = [](const msg::member_digest& d) {
    return d.cannot_serve ? 3 : d.draining || d.crashes >= 3 ? 2 : d.illness.empty() ? 0 : 1;
  };
  int moves = 0;
  for (int round = 0; round < 10'000; ++round) {
    role_situation present{random_digest(), one_in(2), one_in(2), {}};
    for (int number = 2; number < 6; ++number)
      present.others.push_back({voter_id(number), random_digest(), !one_in(5), dice() % 9, 0, 0, !one_in(3)});
    const auto move = role_rules(present, {}, {1});
    for (const auto& other : present.others) {
      const bool perfect =
          other.ready && badness(*other.digest) == 0 && other.digest->fit && other.digest->signs == 0 &&
          (other.better_links || present.own.illness != "R15");
      REQUIRE((move || !perfect || present.own.illness.empty()));
      if (!move || other.id != move->successor)
        continue;
      ++moves;
      REQUIRE(other.ready);
      const bool does_more =
          badness(*other.digest) == 1 && msg::can_do_more(other.digest->duties(), present.own.duties());
      REQUIRE((does_more || badness(*other.digest) < std::min(2, badness(present.own))));
      REQUIRE((other.digest->fit || !present.needs_address));
    }
  }
  CHECK(moves > 2000);
}

TEST_CASE("a core that is in time judges the loop that serves clients: standing still is R2, being late R9") {
  patient hung;
  hung.requests_held_each_second = 1s;
  CHECK(hung.run(60s) == 2s);
  CHECK(hung.verdict.rule == 2);
  CHECK(hung.verdict.cannot_serve);
  CHECK_FALSE(hung.health.requests_hang());
  for (int turns = 0; turns < 58 * 40; ++turns)
    hung.turn(25ms);
  CHECK(hung.health.requests_hang());
  hung.requests_held_each_second = 0s;
  hung.turn(25ms);
  CHECK_FALSE(hung.verdict.cannot_serve);

  patient late;
  late.requests_held_each_second = 400ms;
  CHECK(late.run(60s) <= 11s);
  CHECK(late.verdict.rule == 9);
  CHECK(late.health.loop_late() == 0s);

  patient busy;
  busy.requests_held_each_second = 150ms;
  CHECK(busy.run(60s) == 60s);
}

TEST_CASE("R9 tolerates delays in proportion to the election timeout") {
  patient member;
  member.facts.election_timeout = 1s;
  member.requests_held_each_second = 400ms;
  CHECK(member.run(60s) == 60s);
  member.requests_held_each_second = 700ms;
  CHECK(member.run(60s) <= 11s);
  CHECK(member.verdict.rule == 9);
}

TEST_CASE("a failing service does not move the role to a member that lacks services") {
  auto present = ill_with("R12");
  present.own.services = msg::service_counts{.defined = 2};
  present.others[0].services = 1;
  CHECK(goes_to(present) == 2);
  present.service_fails = true;
  CHECK(goes_to(present) == 0);
  present.others[1].services = 2;
  CHECK(goes_to(present) == 3);
  present.others[1].services = 0;
  present.own.illness = "R8";
  CHECK(goes_to(present) == 2);
}
