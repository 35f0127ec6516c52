// What is copied next, and from whom.
// Requirements: PRE-05, PRE-07.
#include "actors/transfer/links/pull_plan.hpp"

#include <doctest/doctest.h>

#include <set>

namespace holdfast::transfer {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t large = std::uint64_t{1} << 30;
const pull_plan::instant noon{12h};

pull_wish wish_for(std::uint8_t number, std::uint64_t size, bool awaited = false) {
  pull_wish out;
  out.what.id.sha256[0] = number;
  out.what.size = size;
  out.first = {number};
  out.awaited = awaited;
  return out;
}

std::vector<int> numbers_of(const std::vector<pull_order>& orders) {
  std::vector<int> out;
  for (const auto& order : orders)
    out.push_back(order.what.id.sha256[0]);
  return out;
}

} // namespace

TEST_CASE("what a reader waits for comes first, then small files, then the oldest") {
  pull_plan plan;
  const std::vector<pull_wish> all{wish_for(1, large), wish_for(2, large), wish_for(3, 10), wish_for(4, 10),
                                   wish_for(5, large, true)};
  plan.want(all);
  CHECK(plan.next("a", noon).empty()); // nobody said that he has any
  CHECK(plan.without_holder(10).size() == 5);
  for (const auto& wish : all)
    for (const auto* member : {"b", "c"})
      plan.note_holder(wish.what.id, member);
  CHECK(plan.without_holder(10).empty());
  CHECK(numbers_of(plan.next("a", noon)) == std::vector<int>{5, 3, 4, 1});
  CHECK(plan.next("a", noon).empty()); // four at once
  plan.note_holder(all[1].what.id, "a");
  CHECK(plan.next("a", noon).empty());
  CHECK(numbers_of(plan.next("a", noon, 5)) == std::vector<int>{2}); // more on a long link
}

TEST_CASE("a reader does not wait for the end of copies that are under way") {
  pull_plan plan;
  std::vector<pull_wish> all;
  for (std::uint8_t i = 1; i <= 4; ++i)
    all.push_back(wish_for(i, 10));
  plan.want(all);
  for (const auto& wish : all)
    plan.note_holder(wish.what.id, "b");
  CHECK(plan.next("a", noon).size() == 4);
  all.push_back(wish_for(5, 10));
  all.push_back(wish_for(6, large, true));
  plan.want(all);
  plan.note_holder(all[4].what.id, "b");
  plan.note_holder(all[5].what.id, "b");
  CHECK(numbers_of(plan.next("a", noon)) == std::vector<int>{6});
}

TEST_CASE("copies that wait for the disk make room for the next ones, but not without end") {
  pull_plan plan;
  std::vector<pull_wish> all;
  for (std::uint8_t i = 1; i <= 10; ++i)
    all.push_back(wish_for(i, 10));
  plan.want(all);
  for (const auto& wish : all)
    plan.note_holder(wish.what.id, "b");
  CHECK(plan.next("a", noon).size() == 4);
  for (std::size_t i = 0; i < 4; ++i)
    plan.arrived(all[i].what.id);
  plan.want(all);
  CHECK(numbers_of(plan.next("a", noon)) == std::vector<int>{5, 6, 7, 8});
  plan.arrived(all[4].what.id);
  CHECK(plan.next("a", noon).empty());
  plan.ended(all[0].what.id, pull_end::whole, noon);
  CHECK(numbers_of(plan.next("a", noon)) == std::vector<int>{9});
}

TEST_CASE("a large copy that could not be synced takes its holder again") {
  pull_plan plan;
  const auto one = wish_for(1, large);
  const auto two = wish_for(2, large);
  plan.want({one, two});
  plan.note_holder(one.what.id, "b");
  CHECK(numbers_of(plan.next("a", noon)) == std::vector<int>{1});
  plan.arrived(one.what.id);
  plan.ended(one.what.id, pull_end::stuck, noon);
  plan.note_holder(two.what.id, "b");
  const auto later = noon + std::chrono::seconds(1);
  CHECK(numbers_of(plan.next("a", later)) == std::vector<int>{1});
  plan.arrived(one.what.id);
  CHECK(numbers_of(plan.next("a", later)) == std::vector<int>{2});
}

TEST_CASE("of large files one comes from each holder, and the active is asked last") {
  pull_plan plan;
  const std::vector<pull_wish> all{wish_for(1, large), wish_for(2, large), wish_for(3, large)};
  plan.want(all);
  for (const auto& wish : all)
    for (const auto* member : {"a", "b"})
      plan.note_holder(wish.what.id, member);
  const auto first = plan.next("a", noon);
  REQUIRE(first.size() == 2);
  CHECK(first[0].from == "b");
  CHECK(first[1].from == "a");
  plan.ended(first[0].what.id, pull_end::whole, noon);
  const auto second = plan.next("a", noon);
  REQUIRE(second.size() == 1);
  CHECK(second[0].from == "b");
}

TEST_CASE("a holder that fails is left for the next one, and all of them are asked again later") {
  pull_plan plan;
  const auto wish = wish_for(1, 10);
  plan.want({wish});
  plan.note_holder(wish.what.id, "b");
  plan.note_holder(wish.what.id, "c");
  std::set<std::string> asked;
  for (int i = 0; i < 2; ++i) {
    const auto orders = plan.next("", noon);
    REQUIRE(orders.size() == 1);
    asked.insert(orders[0].from);
    plan.ended(wish.what.id, pull_end::stuck, noon);
  }
  CHECK(asked.size() == 2);
  CHECK(plan.next("", noon + 900ms).empty());
  CHECK(plan.next("", noon + 1s).size() == 1);
}

TEST_CASE("who had other bytes is not asked again until he says anew that he holds it") {
  pull_plan plan;
  const auto wish = wish_for(1, 10);
  plan.want({wish});
  plan.note_holder(wish.what.id, "b");
  REQUIRE(plan.next("", noon).size() == 1);
  CHECK_FALSE(plan.is_lost(wish.what.id));
  plan.ended(wish.what.id, pull_end::wrong, noon);
  CHECK(plan.is_lost(wish.what.id));
  CHECK(plan.next("", noon + 1h).empty());
  plan.note_holder(wish.what.id, "b");
  CHECK_FALSE(plan.is_lost(wish.what.id));
  CHECK(plan.next("", noon).size() == 1);
}

TEST_CASE("what is not missing any more is forgotten, and so is a member that left") {
  pull_plan plan;
  const auto one = wish_for(1, 10);
  const auto two = wish_for(2, 10);
  plan.want({one, two});
  plan.note_holder(one.what.id, "b");
  plan.note_holder(two.what.id, "b");
  plan.want({two});
  CHECK(numbers_of(plan.next("", noon)) == std::vector<int>{2});
  plan.want({one});
  plan.note_holder(one.what.id, "b");
  plan.forget_member("b");
  CHECK(plan.next("", noon).empty());
}

} // namespace holdfast::transfer
