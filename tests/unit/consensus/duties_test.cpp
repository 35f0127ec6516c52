#include "actors/consensus/own_health.hpp"
#include "actors/consensus/redundancy.hpp"
#include "actors/consensus/role_rules.hpp"
#include "store/duties.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::consensus;
using namespace std::chrono_literals;
using msg::duty;
using msg::part;

namespace {

msg::member_digest digest_with(msg::part_set faults, const char* illness = "") {
  msg::member_digest digest;
  digest.fit = true;
  digest.faults = faults;
  digest.illness = illness;
  return digest;
}

bool moves(const msg::member_digest& own, const msg::member_digest& other, bool slow_elections = false) {
  const role_situation present{own, true, false, {{{1, 2}, other, true}}, slow_elections};
  return role_rules(present, {}, {1}).has_value();
}

/// One of three voters, judged every 25 ms.
struct judged_member {
  own_health health;
  health_facts facts;
  msg::member_digest second;
  msg::member_digest third;
  raft::instant now{1'000'000'000};

  health_verdict after(raft::duration span, raft::duration step = 25ms) {
    facts.other_voters = 2;
    facts.others = {&second, &third};
    health_verdict verdict;
    for (const auto until = now + span; now < until;) {
      now = now + step;
      health.ticked(now, 25ms);
      verdict = health.judge(facts, now);
    }
    return verdict;
  }
};

constexpr std::uint16_t stall_sign = 1U << 4U;
constexpr std::uint16_t slow_sign = 1U << 5U;

} // namespace

TEST_CASE("one important duty outweighs all lesser ones") {
  const auto without_address = msg::duties_of({part::address});
  const auto without_lesser = msg::duties_of({part::rotation, part::file_root, part::services});
  CHECK(without_address == msg::all_duties.without({duty::hold_address}));
  CHECK(msg::can_do_more(without_lesser, without_address));
  CHECK_FALSE(msg::can_do_more(without_address, without_lesser));
  CHECK_FALSE(msg::can_do_more(without_address, without_address));
  CHECK(msg::duties_of({part::health}) == msg::all_duties);
  CHECK(msg::duties_of({part::standby}).has(duty::serve_requests));
}

TEST_CASE("a part that has only just recovered elsewhere is no reason to move") {
  const auto own = digest_with({part::file_root}, "R13");
  auto other = digest_with({});
  CHECK(offers_more(other, own));
  other.unstable = {part::rotation};
  CHECK(offers_more(other, own));
  other.unstable = {part::file_root};
  CHECK_FALSE(offers_more(other, own));
  CHECK_FALSE(moves(own, other));
}

TEST_CASE("a drained member keeps the role while its successor has only just recovered") {
  auto own = digest_with({});
  own.draining = true;
  auto other = digest_with({});
  CHECK(moves(own, other));
  other.unstable = {part::cluster};
  CHECK_FALSE(moves(own, other));
}

TEST_CASE("a lesser actor does not move the role to a release that would not report its own") {
  auto other = digest_with({});
  other.version = "0.3.0";
  CHECK_FALSE(moves(digest_with({part::transfer}, "R1"), other));
  CHECK(moves(digest_with({part::file_root}, "R13"), other));
  other.version = "0.4.0";
  CHECK(moves(digest_with({part::transfer}, "R1"), other));
}

TEST_CASE("R13: a failed file root is a fault at once, and unstable for 10 s after it returns") {
  judged_member member;
  member.facts.file_root_trouble = "input/output error";
  const auto failed = member.after(25ms);
  CHECK(failed.rule == 13);
  CHECK_FALSE(failed.cannot_serve);
  CHECK(msg::parts_of(failed.faults) == msg::part_set{part::file_root});
  member.facts.file_root_trouble.clear();
  const auto returned = member.after(9s);
  CHECK(returned.rule == 0);
  CHECK(returned.unstable.has(part::file_root));
  CHECK(member.after(1s).unstable.empty());
}

TEST_CASE("R13 moves the role only after the others have had time to probe their roots") {
  role_situation present{
      digest_with({part::file_root}, "R13"), true, false, {{{1, 2}, digest_with({}), true}}};
  present.ill_for = 2s;
  CHECK_FALSE(role_rules(present, {}, {1}));
  present.ill_for = 2500ms;
  CHECK(role_rules(present, {}, {1}));
  present.ill_for = 0s;
  present.own = digest_with({part::transfer}, "R1");
  CHECK(role_rules(present, {}, {1}));
}

TEST_CASE("a failed actor that is not essential moves the role only to a member that can do more") {
  judged_member member;
  member.facts.actors.faults = {{part::health, 1, "health failed"}};
  CHECK(member.after(25ms).rule == 0);
  member.facts.actors.faults = {{part::transfer, 1, "transfer failed"}};
  CHECK(member.after(25ms).rule == 1);
  CHECK_FALSE(member.after(25ms).cannot_serve);

  const auto own = digest_with({part::transfer}, "R1");
  CHECK(moves(own, digest_with({})));
  CHECK(moves(own, digest_with({part::rotation}, "R1")));
  CHECK_FALSE(moves(own, own));
  CHECK_FALSE(moves(own, digest_with({part::file_root}, "R13")));
  CHECK_FALSE(moves(own, digest_with({part::services}, "R12")));
}

TEST_CASE("a digest carries its faults, and those of an older release are derived from its rule") {
  msg::digest_frame frame{digest_with({part::file_root, part::services}, "R13"), {}};
  frame.digest.unstable = {part::api};
  frame.digest.unheard = 2;
  const auto bytes = msg::encode_digest(frame);
  CHECK(msg::decode_digest(bytes) == frame);
  CHECK_FALSE(msg::decode_digest(bytes.substr(0, bytes.size() - 1)));

  auto old = digest_with({}, "R12");
  CHECK(msg::decode_digest(msg::encode_digest({old, {}})) == msg::digest_frame{old, {}});
  CHECK(old.faulty_parts() == msg::part_set{part::services});
  old.illness = "R4";
  old.cannot_serve = true;
  CHECK(old.faulty_parts() == msg::part_set{part::log_disk});
  CHECK(digest_with({}).duties() == msg::all_duties);
}

TEST_CASE("R4 applies only beside a prompt majority, or to a disk that hangs") {
  judged_member member;
  member.facts.disk_stalled = true;
  member.facts.disk_wait = 4s;
  CHECK(member.after(1s).rule == 4);
  for (const auto sign : {stall_sign, slow_sign}) {
    member.second.signs = sign;
    const auto shared = member.after(1s);
    CHECK(shared.rule == 0);
    CHECK_FALSE(shared.cannot_serve);
    CHECK((shared.signs & stall_sign) != 0);
  }
  member.facts.disk_wait = 31s;
  CHECK(member.after(1s).rule == 4);
}

TEST_CASE("the signs of a slow write last for 10 s, and a pause of the process shows none") {
  judged_member member;
  member.after(1s);
  member.facts.disk_wait = 300ms;
  CHECK(member.after(25ms).signs == slow_sign);
  member.facts.disk_wait = 700ms;
  CHECK(member.after(25ms).signs == (slow_sign | stall_sign));
  member.facts.disk_wait = 0s;
  CHECK(member.after(9s).signs == (slow_sign | stall_sign));
  CHECK(member.after(1s).signs == 0);
  member.facts.disk_wait = 5s;
  CHECK(member.health.judge(member.facts, member.now + 5s).signs == 0);
  CHECK(member.after(5s, 5s).signs == 0);
}

TEST_CASE("a member that is only slow keeps the role while elections are slow") {
  judged_member member;
  member.after(25ms);
  msg::member_digest own;
  own.signs = stall_sign;
  CHECK_FALSE(elections_are_slow(own, member.facts));
  member.second.signs = stall_sign;
  CHECK(elections_are_slow(own, member.facts));
  member.facts.others = {&member.third};
  CHECK(elections_are_slow(own, member.facts));
  CHECK_FALSE(elections_are_slow({}, member.facts));
  member.facts.link_trouble = "another member reaches 2";
  CHECK_FALSE(elections_are_slow(own, member.facts));
  member.facts.others = {&member.second};
  CHECK(elections_are_slow(own, member.facts));

  for (const auto* rule : {"R5", "R9"}) {
    CHECK(moves(digest_with({}, rule), digest_with({})));
    CHECK_FALSE(moves(digest_with({}, rule), digest_with({}), true));
  }
  CHECK(moves(digest_with({part::file_root}, "R13"), digest_with({}), true));
}

TEST_CASE("a member that reports slow syncs gets longer before it counts as stalled") {
  auto digest = digest_with({});
  CHECK(stall_limit(nullptr, {}) == 3s);
  CHECK(stall_limit(&digest, {}) == 3s);
  digest.signs = stall_sign;
  CHECK(stall_limit(&digest, {}) == 15s);
  digest.faults = {part::log_disk};
  CHECK(stall_limit(&digest, {}) == 3s);
}

TEST_CASE("a failed listener costs only its own duty, and the role goes where more is served") {
  judged_member member;
  member.facts.listeners = {{part::boot_listener, 8, "the port is in use"}};
  const auto verdict = member.after(25ms);
  CHECK(verdict.rule == 8);
  CHECK_FALSE(verdict.cannot_serve);
  CHECK(msg::duties_of(msg::parts_of(verdict.faults)) == msg::all_duties.without({duty::serve_files}));

  const auto failed = [&verdict](part listener) {
    auto digest = digest_with({listener}, "R8");
    digest.signs = verdict.signs;
    return digest;
  };
  const std::array by_importance{part::boot_listener, part::etcd_listener, part::listener};
  for (const auto& own : by_importance) {
    CHECK(moves(failed(own), digest_with({})));
    for (const auto& other : by_importance)
      CHECK(moves(failed(own), failed(other)) == (&other < &own));
  }
}

TEST_CASE("R14: a clock is faulty once a majority has been far away on one side for 3 s") {
  const auto rule_with = [](std::vector<std::chrono::milliseconds> offsets, raft::duration span = 4s) {
    judged_member member;
    member.facts.clock_offsets = std::move(offsets);
    return member.after(span).rule;
  };
  CHECK(rule_with({2h, 2h}) == 14);
  CHECK(rule_with({-6min, -9h}) == 14);
  CHECK(rule_with({2h, 2h}, 2500ms) == 0);
  CHECK(rule_with({4min, 4min}) == 0);
  CHECK(rule_with({2h, 0h}) == 0);
  CHECK(rule_with({2h, -2h}) == 0);
  CHECK(rule_with({2h}) == 0);
}

TEST_CASE("R14 outlasts the loss of a witness, and does not stop a member that nobody can replace") {
  judged_member member;
  member.facts.clock_offsets = {-2h, -2h};
  CHECK(member.after(4s).figures == "its clock is 120 min ahead of the majority's");
  member.facts.clock_offsets = {-2h};
  const auto verdict = member.after(10s);
  CHECK(verdict.rule == 14);
  CHECK_FALSE(verdict.cannot_serve);
  member.facts.clock_offsets = {0h};
  CHECK(member.after(25ms).rule == 0);

  const auto wrong = digest_with({part::clock}, "R14");
  CHECK(msg::decode_digest(msg::encode_digest({wrong, {}})) == msg::digest_frame{wrong, {}});
  CHECK(moves(wrong, digest_with({part::file_root}, "R13")));
  CHECK_FALSE(moves(wrong, wrong));
  auto reader = digest_with({});
  reader.version = "0.4.0";
  CHECK(digest_for(&reader, wrong).illness == "R11");
  reader.version = "0.5.0";
  CHECK(digest_for(&reader, wrong).illness == "R14");
}
