// Which members on copied disks vote again, so that a cluster restored as a whole starts and loses nothing
// that one of them still has.
// Requirements: C-27.
#include "actors/cluster/upkeep/copied_members.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <tuple>

using holdfast::cluster::voter_word;
using holdfast::cluster::votes_again;

namespace {

voter_word voting(std::string id, std::uint64_t term, std::uint64_t index) {
  return {std::move(id), true, false, term, index};
}
voter_word copy(std::string id, std::uint64_t term, std::uint64_t index) {
  return {std::move(id), false, true, term, index};
}

std::string again(const std::vector<voter_word>& all) {
  std::string out;
  for (const auto& one : all)
    out += votes_again(all, one.raft_id) ? one.raft_id : "";
  return out;
}

} // namespace

TEST_CASE("a cluster whose members are all copies starts with those that hold most of the log") {
  CHECK(again({copy("a", 3, 10), copy("b", 3, 60), copy("c", 3, 40)}) == "bc");
  CHECK(again({copy("a", 4, 10), copy("b", 3, 60), copy("c", 3, 40)}) == "ab"); // the later term wins
  CHECK(again({copy("a", 3, 10), copy("b", 3, 10), copy("c", 3, 10)}) == "bc"); // all agree on who it is
  CHECK(again({copy("a", 1, 1)}) == "a");
}

TEST_CASE("copies give no vote while the others are a majority, and as many as it lacks otherwise") {
  CHECK(again({voting("a", 3, 50), voting("b", 3, 10), copy("c", 3, 60)}).empty());
  CHECK(again({voting("a", 3, 10), copy("b", 3, 60), copy("c", 3, 40)}) == "b");
  CHECK(again({voting("a", 3, 10), copy("b", 3, 1), copy("c", 3, 2), copy("d", 3, 3), copy("e", 3, 4)}) ==
        "de");
}

TEST_CASE("who lost part of its log for another reason is not outvoted by copies") {
  CHECK(again({{"a", false, false, 3, 10}, copy("b", 3, 60), copy("c", 3, 40)}).empty());
}

TEST_CASE("whoever can be elected afterwards holds the most of all members") {
  // Every mix of five members, their logs of three lengths: a winner needs a majority of voters that hold no
  // more.
  for (unsigned mix = 0; mix < 32 * 243; ++mix) {
    std::vector<voter_word> all;
    unsigned lengths = mix / 32;
    for (unsigned i = 0; i < 5; ++i, lengths /= 3) {
      const std::string id(1, static_cast<char>('a' + i));
      all.push_back((mix >> i & 1U) != 0 ? voting(id, 1, lengths % 3) : copy(id, 1, lengths % 3));
    }
    const auto first = again(all);
    if (first.empty())
      continue;
    const auto most = std::max_element(
        all.begin(), all.end(), [](const auto& a, const auto& b) { return a.last_index < b.last_index; });
    std::vector<voter_word> able;
    std::copy_if(all.begin(), all.end(), std::back_inserter(able), [&](const voter_word& one) {
      return one.votes || first.find(one.raft_id) != std::string::npos;
    });
    for (const auto& candidate : able) {
      const auto votes = std::count_if(able.begin(), able.end(), [&](const voter_word& one) {
        return one.last_index <= candidate.last_index;
      });
      const bool wins = votes >= 3;
      CHECK((!wins || candidate.last_index == most->last_index));
    }
    CHECK(able.size() == 3);
  }
}

TEST_CASE("who campaigns in vain has a vote: the others need to know that it is there again") {
  using enum holdfast::raft::role;
  for (const auto role : {leader, follower, pre_candidate, candidate})
    CHECK(has_vote(role));
  for (const auto role : {learner, recovering, removed})
    CHECK_FALSE(has_vote(role));
  CHECK_FALSE(has_vote(std::nullopt));
}
