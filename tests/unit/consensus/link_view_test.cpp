// The summaries that members pass on, and the rule that compares their links.
#include "actors/consensus/link_rule.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

using msg::link_condition;

std::string linked_id(int number) {
  return std::to_string(number) + "1111111-2222-4333-8444-555555555555";
}

/// Members 1 to `count`, as seen by member 1.
struct linked_members {
  explicit linked_members(int count) {
    for (int from = 1; from <= count; ++from) {
      voters.insert(linked_id(from));
      config.members.push_back({*raft::parse_node_id(linked_id(from)), "", true});
      auto& summary = view.emplace_back(msg::member_summary{linked_id(from)});
      for (int to = 1; to <= count; ++to) {
        if (to != from)
          summary.links.push_back({linked_id(to), {link_condition::up, 200, 0}});
      }
    }
    candidates = voters;
  }

  void set(int from, int to, link_condition condition, std::uint8_t loss = 0) {
    auto& links = view.at(static_cast<std::size_t>(from - 1)).links;
    std::ranges::find(links, linked_id(to), &msg::link_summary::peer)->quality = {condition, 200, loss};
  }

  void cut(int one, int other) {
    set(one, other, link_condition::down);
    set(other, one, link_condition::down);
  }

  /// The numbers of the members with better links than member 1.
  [[nodiscard]] std::string better(bool lease_lapses = false) const {
    std::string out;
    for (const auto& id : consensus::compare_links(view, voters, candidates, lease_lapses).better)
      out += id.front();
    return out;
  }

  consensus::cluster_view view;
  std::set<std::string> voters;
  std::set<std::string> candidates;
  raft::config config;
};

} // namespace

TEST_CASE("a member is better linked only if it reaches more voters and can take the role") {
  linked_members five(5);
  CHECK(five.better().empty());
  five.cut(2, 3);
  CHECK(five.better().empty());
  five.cut(1, 4);
  CHECK(five.better() == "5");
  five.candidates.erase(linked_id(5));
  CHECK(five.better().empty());

  linked_members one_dead(3);
  one_dead.cut(1, 3);
  one_dead.cut(2, 3);
  one_dead.view.pop_back();
  CHECK(one_dead.better().empty());

  linked_members one_way(3);
  one_way.set(3, 1, link_condition::one_way);
  CHECK(one_way.better() == "2");
}

TEST_CASE("loss moves the role only if it endangers the lease, and another member has none") {
  linked_members three(3);
  three.set(2, 1, link_condition::lossy, 25);
  CHECK(three.better().empty());
  three.set(3, 1, link_condition::lossy, 5);
  CHECK(three.better().empty());
  CHECK(three.better(true) == "23");
  three.set(3, 1, link_condition::lossy, 25);
  CHECK(three.better() == "23");
  three.set(2, 3, link_condition::up, 2);
  CHECK(three.better(true).empty());
}

TEST_CASE("lapses of the lease count for a minute, and a change of role is none") {
  consensus::lapse_counter lapses;
  const raft::instant start{1'000'000};
  for (const bool active : {false, false, true}) {
    lapses.observe(true, true, start);
    lapses.observe(active, false, start);
  }
  CHECK_FALSE(lapses.is_repeated());
  lapses.observe(true, true, start + 30s);
  lapses.observe(true, false, start + 30s);
  CHECK(lapses.is_repeated());
  lapses.observe(true, true, start + 61s);
  CHECK_FALSE(lapses.is_repeated());
}

TEST_CASE("summaries survive the trip, and a truncated list is refused") {
  linked_members three(3);
  three.set(1, 2, link_condition::lossy, 25);
  three.view.front().leaving = {"anna", std::string(5000, 'x'), 70};
  const auto bytes = msg::encode_summaries(three.view);
  const auto decoded = msg::decode_summaries(bytes + "later");
  REQUIRE(decoded.has_value());
  CHECK(msg::encode_summaries(*decoded) == bytes);
  CHECK(decoded->front().link_to(linked_id(2)).loss_percent == 25);
  CHECK(decoded->front().leaving.reason.size() == 512);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(msg::decode_summaries(bytes.substr(0, size)).has_value());
}

TEST_CASE("a summary ages while it is passed on, and an older one never replaces it") {
  linked_members three(3);
  const auto self = three.config.members[0].id;
  const auto third = three.config.members[2].id;
  const raft::instant now{10'000'000};
  consensus::summary_book book;
  three.view[2].age_ms = 1000;
  book.take(three.view, three.config, self, now);
  CHECK(book.last_of(self) == nullptr);
  three.view[2].age_ms = 2000;
  book.take(three.view, three.config, self, now);
  CHECK(book.fresh(third, now + 500ms)->age_ms == 1500);
  CHECK_FALSE(book.fresh(third, now + 2s).has_value());
  three.config.members.pop_back();
  book.take(three.view, three.config, self, now);
  CHECK(book.last_of(third) == nullptr);
}

TEST_CASE("a member passes on only the summaries that may not arrive directly") {
  linked_members three(3);
  CHECK(consensus::summaries_for(linked_id(2), three.view).size() == 1);
  three.set(3, 2, link_condition::blocked);
  CHECK(consensus::summaries_for(linked_id(2), three.view).back().id == linked_id(3));
}
