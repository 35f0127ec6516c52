// Each member's own view, and that of `doctor`, give the same diagnosis of faulty links.
#include "tests/unit/node/findings_fixture.hpp"

#include <map>

using namespace holdfast;

namespace {

using msg::link_condition;

/// Members a, b and c, of which a is active. Each knows the summaries of those in `heard`.
struct link_world {
  [[nodiscard]] std::vector<msg::link_health> links_of(const std::string& from) const {
    std::vector<msg::link_health> out;
    for (const auto& to : ids) {
      const auto quality =
          faults.contains(from + to) ? faults.at(from + to) : msg::link_quality{link_condition::up};
      if (to != from)
        out.push_back({to, !is_broken(quality.condition), true, "", quality});
    }
    return out;
  }

  [[nodiscard]] msg::member_health health_of(const std::string& id, const std::string& heard = "abc") const {
    auto health = findings::fixture::member(id).health;
    health.consensus_id = health.name = id;
    health.links = links_of(id);
    for (const auto& other : ids) {
      auto& row = health.members.emplace_back(msg::peer_health{other, other});
      row.votes = true;
      if (other != id && heard.find(other) != std::string::npos)
        row.links = links_of(other);
    }
    return health;
  }

  static std::vector<findings::finding> found_in(const std::vector<findings::examined_member>& members) {
    auto found = findings::examine(members, findings::fixture::now_s);
    std::erase_if(found, [](const auto& one) { return one.how == findings::severity::note; });
    return found;
  }

  [[nodiscard]] std::vector<findings::finding> found_by_doctor() const {
    auto members = findings::fixture::cluster();
    for (auto& member : members) {
      member.name = member.id;
      member.health = health_of(member.id);
    }
    return found_in(members);
  }

  void check_all_say(const std::string& what) const {
    std::vector<std::vector<findings::finding>> reports{found_by_doctor()};
    for (const auto& id : ids)
      reports.push_back(found_in(findings::seen_from(health_of(id), {})));
    for (const auto& found : reports) {
      REQUIRE(found.size() == 1);
      CHECK(found.front().what == what);
      CHECK(found.front().remedy.find("remove") == std::string::npos);
    }
  }

  void cut(const std::string& one, const std::string& other) {
    faults[one + other] = faults[other + one] = {link_condition::down};
  }

  std::vector<std::string> ids{"a", "b", "c"};
  std::map<std::string, msg::link_quality> faults; ///< by both ends
};

} // namespace

TEST_CASE_FIXTURE(link_world, "a cut is one finding about that link") {
  cut("b", "c");
  check_all_say("c cannot reach b; a reaches both");
}

TEST_CASE_FIXTURE(link_world, "a one-way block is filed under its sender") {
  cut("a", "c");
  faults["ac"] = {link_condition::blocked};
  check_all_say("a cannot reach c; b reaches both (one way: the other direction works)");
}

TEST_CASE_FIXTURE(link_world, "loss is filed under the member that all lossy links have in common") {
  faults["ba"] = {link_condition::lossy, 300, 24};
  faults["ca"] = {link_condition::lossy, 300, 26};
  check_all_say("a loses packets on its links: 24 % from b and 26 % from c");
}

TEST_CASE_FIXTURE(link_world, "removal is suggested only by a majority that hears nothing of the member") {
  cut("a", "c");
  cut("b", "c");
  const auto suggests_removal = [](const std::vector<findings::finding>& found) {
    REQUIRE_FALSE(found.empty());
    return std::ranges::any_of(
        found, [](const auto& one) { return one.remedy.find("ha remove") != std::string::npos; });
  };
  CHECK(suggests_removal(found_in(findings::seen_from(health_of("a", "ab"), {}))));
  CHECK_FALSE(suggests_removal(found_in(findings::seen_from(health_of("c", "c"), {}))));
  CHECK_FALSE(suggests_removal(found_by_doctor()));
  for (const auto runs : {link_condition::silent, link_condition::blocked}) {
    faults["bc"] = {runs};
    CHECK_FALSE(suggests_removal(found_in(findings::seen_from(health_of("a", "ab"), {}))));
  }
}

TEST_CASE_FIXTURE(link_world, "a consequence follows its cause, which takes its severity") {
  cut("a", "c");
  auto health = health_of("a");
  findings::fixture::decode_into(health,
                                 R"({"Progress":[{"ConsensusID":"c","Behind":50000,"SilentMs":9000}]})");
  const auto found = found_in(findings::seen_from(health, {}));
  REQUIRE(found.size() > 1);
  CHECK(found.front().rule->id == "link-down");
  for (const auto& one : std::span(found).subspan(1)) {
    CHECK(one.cause_rule == "link-down");
    CHECK(one.remedy == found.front().remedy);
    CHECK(one.how <= found.front().how);
  }
}

TEST_CASE_FIXTURE(link_world, "a member that receives nothing is cut off, and its disk is not blamed") {
  cut("a", "c");
  cut("b", "c");
  faults["ac"] = {link_condition::blocked};
  auto health = health_of("a", "ab");
  auto& row = health.consensus.progress.emplace_back();
  row.consensus_id = "c";
  row.stalled_ms = 9000;
  row.reconnects = true;
  const auto found = found_in(findings::seen_from(health, {}));
  REQUIRE(found.size() == 1);
  CHECK(found.front().what.starts_with("is running, but cut off"));
}

TEST_CASE_FIXTURE(link_world, "a silent link is down if its other end is known to send") {
  faults["bc"] = faults["cb"] = {link_condition::silent};
  check_all_say("c cannot reach b; a reaches both");
  faults = {{"ac", {link_condition::silent}}, {"bc", {link_condition::silent}}};
  const auto hanging = found_in(findings::seen_from(health_of("a", "ab"), {}));
  REQUIRE(hanging.size() == 1);
  CHECK(hanging.front().remedy.find("frozen") != std::string::npos);
  for (const auto& found :
       {found_in(findings::seen_from(health_of("c"), {})), found_by_doctor()}) // it runs, and nobody hears it
    CHECK_FALSE(found.empty());
}

TEST_CASE_FIXTURE(link_world, "a stalled member is not called running once its port refuses connections") {
  cut("a", "c");
  cut("b", "c");
  const auto first_rule = [this](const char* trouble) {
    auto health = health_of("a", "ab");
    std::ranges::find(health.links, "c", &msg::link_health::consensus_id)->trouble = trouble;
    auto& row = health.consensus.progress.emplace_back();
    row.consensus_id = "c";
    row.stalled_ms = 9000;
    row.reconnects = true;
    return found_in(findings::seen_from(health, {})).front().rule->id;
  };
  CHECK(first_rule("the TCP connect timed out") == "member-stalled");
  CHECK(first_rule("Connection refused") == "member-away");
  CHECK(first_rule("TLS handshake failed: Connection reset by peer") == "member-away");
}
