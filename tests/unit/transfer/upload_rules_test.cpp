// When content is on a majority, and how far an upload may be ahead of it.
// Requirements: PRE-06, STA-09.
#include "actors/transfer/links/upload_rules.hpp"

#include <doctest/doctest.h>

namespace holdfast::transfer {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t mib = std::uint64_t{1} << 20;

msg::files_setup cluster_of(std::size_t voters, std::size_t learners = 0) {
  msg::files_setup out;
  out.self = "a";
  out.alone = false;
  for (std::size_t i = 0; i < voters + learners; ++i) {
    msg::file_member one;
    one.raft_id = std::string(1, static_cast<char>('a' + i));
    one.votes = i < voters;
    out.members.push_back(one);
  }
  return out;
}

} // namespace

TEST_CASE("a majority of the voters holds something") {
  CHECK(is_majority({"a"}, cluster_of(1)));
  CHECK_FALSE(is_majority({"a"}, cluster_of(2)));
  CHECK(is_majority({"a", "c"}, cluster_of(3)));
  CHECK_FALSE(is_majority({"a", "b"}, cluster_of(4)));
  CHECK(is_majority({"a", "b", "e"}, cluster_of(5)));
  // Those without a vote do not count, and nobody counts twice.
  CHECK_FALSE(is_majority({"a", "d", "e"}, cluster_of(3, 2)));
  CHECK_FALSE(is_majority({"a", "a"}, cluster_of(3)));
}

TEST_CASE("nothing gains a majority while the voters change, or before a node knows who it is") {
  auto setup = cluster_of(3);
  setup.joint = true;
  CHECK_FALSE(is_majority({"a", "b", "c"}, setup));
  CHECK_FALSE(is_majority({""}, msg::files_setup{}));
  msg::files_setup alone;
  alone.self = "a";
  CHECK(is_majority({"a"}, alone));
}

TEST_CASE(
    "a client is read no further than the copy that completes the majority takes in a quarter of a second") {
  const auto setup = cluster_of(3);
  const upload_window::instant start{1h};
  upload_window window("a", start);
  CHECK(window.may_reach(setup, start) == upload_window::least);
  window.took("b", 0, start);
  window.took("b", 20 * mib, start + 500ms);
  CHECK(window.may_reach(setup, start + 500ms) == 30 * mib);
  // The third is slower: it does not matter.
  window.took("c", mib, start + 500ms);
  CHECK(window.may_reach(setup, start + 500ms) == 30 * mib);
  // Of five, it does.
  const auto five = cluster_of(5);
  CHECK(window.may_reach(five, start + 500ms) == 3 * mib / 2); // the third took 1 MiB in half a second
  // However fast it is, no more than the most.
  window.took("b", 1020 * mib, start + 1s);
  CHECK(window.may_reach(setup, start + 1s) == 1084 * mib);
}

TEST_CASE("a client may be six round trips further ahead of a distant copy") {
  const upload_window::instant start{1h};
  upload_window window("a", start);
  window.took("b", 0, start);
  window.took("b", 10 * mib, start + 500ms);
  CHECK(window.may_reach(cluster_of(3), start + 500ms, {{"b", 200ms}}) == (10 + 5 + 24) * mib);
  CHECK(window.may_reach(cluster_of(3), start + 500ms, {{"c", 200ms}}) == (10 + 5) * mib);
  CHECK(window.may_reach(cluster_of(3), start + 500ms, {{"b", 2s}}) == 10 * mib + upload_window::most);
}

TEST_CASE("PRE-06 a client stays near all copies that keep up, so that its upload can go on at any of them") {
  const auto setup = cluster_of(3);
  const upload_window::instant start{1h};
  upload_window window("a", start);
  for (const auto* member : {"b", "c"})
    window.took(member, 0, start);
  window.took("b", 100 * mib, start + 500ms);
  window.took("c", 60 * mib, start + 500ms);
  CHECK(window.may_reach(setup, start + 500ms) == 124 * mib);
  window.took("b", 200 * mib, start + 1s);
  window.took("c", 80 * mib, start + 1s);
  CHECK(window.may_reach(setup, start + 1s) == 250 * mib); // one that is much slower holds up nobody
}

TEST_CASE("an upload is held by the members that keep up with it") {
  const upload_window::instant start{1h};
  upload_window window("a", start);
  CHECK(window.holders(mib, start) == 1);
  window.took("b", 190 * mib, start);
  window.took("c", 100 * mib, start);
  CHECK(window.holders(200 * mib, start) == 3);
  CHECK(window.holders(250 * mib, start) == 2);
  CHECK(window.holders(200 * mib, start + 3s) == 1); // both stand still
  CHECK(window.holders(190 * mib, start + 3s) == 2); // its client does
}

TEST_CASE("an upload is given up when nothing moved for 30 s though there is something to copy") {
  const auto setup = cluster_of(3);
  const upload_window::instant start{1h};
  upload_window window("a", start);
  window.took("a", 8 * mib, start);
  CHECK_FALSE(window.is_hopeless(setup, 8 * mib, start + 30s));
  CHECK(window.is_hopeless(setup, 8 * mib, start + 31s));
  window.took("b", 8 * mib, start + 40s);
  CHECK_FALSE(window.is_hopeless(setup, 8 * mib, start + 2h)); // its client sends nothing
  CHECK_FALSE(window.is_hopeless(cluster_of(1), 8 * mib, start + 2h));
}

} // namespace holdfast::transfer
