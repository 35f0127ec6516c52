// What one commit changes, and what it refuses. Requirements: PRE-06, STA-09.
#include "actors/api/files/commit_rules.hpp"

#include "actors/serving/download_rules.hpp"
#include "crypto/digest.hpp"
#include "objects/file_lists.hpp"
#include "store/object_store.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace holdfast;
using namespace holdfast::api;

namespace {

msg::blob content_named(std::string_view text) {
  return {{net::sha256(text)}, text.size()};
}

file_commit commit_of_one(std::string path, std::string_view text) {
  file_commit out;
  out.prefix = "files";
  out.names.push_back({std::move(path), content_named(text)});
  return out;
}

struct stored_names {
  replay::object_store store;
  std::uint64_t index = 0;
  msg::routing_view alone{};

  replay::apply_status apply(const write_plan& plan) { return store.apply(++index, plan.tx).status; }
  write_plan plan(const file_commit& commit) { return plan_commit(store.view(), commit, alone, {1000}); }
  unsigned refusal(const file_commit& commit) {
    try {
      static_cast<void>(plan(commit));
    } catch (const api_error& refused) {
      return refused.body().code;
    }
    return 0;
  }
  bool has(std::string_view path) { return find_file(*store.view(), "files", path).has_value(); }
};

} // namespace

TEST_CASE("a commit says the same after it travelled") {
  auto commit = commit_of_one("a/b", "text");
  commit.holders = {"one", "two"};
  commit.if_match = "\"x\"";
  CHECK(decode_commit(encode_commit(commit)) == commit);
  auto small = commit_of_one("a", "text");
  small.body = "text";
  CHECK(decode_commit(encode_commit(small)) == small);
  small.body = "other";
  CHECK_THROWS_AS(decode_commit(encode_commit(small)), api_error); // not what its digest says
  for (const char* path : {"../a", "/a", "", ".holdfast/x", "a//b"})
    CHECK_THROWS_AS(decode_commit(encode_commit(commit_of_one(path, "x"))), api_error);
}

TEST_CASE("a name is committed when a majority of the voters holds the content") {
  auto commit = commit_of_one("a", "text");
  msg::routing_view members;
  members.clustered = true;
  members.voters = {"a", "b", "c"};
  members.members = {"a", "b", "c", "observer"};
  commit.holders = {"a", "observer", "gone"};
  CHECK_THROWS_AS(require_majority(commit, members), api_error);
  commit.holders = {"a", "c"};
  CHECK_NOTHROW(require_majority(commit, members));
  members.joint = true;
  CHECK_THROWS_AS(require_majority(commit, members), api_error);
}

TEST_CASE("of two commits that cannot both hold, the later one looks again") {
  stored_names w;
  REQUIRE(w.apply(w.plan(commit_of_one("d/first", "1"))) == replay::apply_status::applied);
  const auto as_file = w.plan(commit_of_one("x", "2"));
  const auto as_directory = w.plan(commit_of_one("x/y", "3"));
  CHECK(w.apply(as_file) == replay::apply_status::applied);
  CHECK(w.apply(as_directory) == replay::apply_status::conflict);
  CHECK(w.refusal(commit_of_one("x/y", "3")) == 409);

  // The last file goes, then its directory, while another file comes into it.
  const auto late = w.plan(commit_of_one("d/late", "4"));
  REQUIRE(w.apply(plan_file_delete(w.store.view(), "files", "d/first")) == replay::apply_status::applied);
  const auto no_directory = plan_file_delete(w.store.view(), "files", "d");
  CHECK(w.apply(late) == replay::apply_status::conflict);
  CHECK(w.apply(w.plan(commit_of_one("d/late", "4"))) == replay::apply_status::applied);
  CHECK(w.apply(no_directory) == replay::apply_status::conflict);
  CHECK(w.has("d/late"));
}

TEST_CASE("the same content again changes nothing, and conditions are held to") {
  stored_names w;
  auto commit = commit_of_one("a", "text");
  REQUIRE(w.apply(w.plan(commit)) == replay::apply_status::applied);
  const auto again = w.plan(commit).tx;
  CHECK(again.mutations.empty());
  // Whoever deletes it meanwhile wins, and the commit looks again.
  CHECK(std::ranges::any_of(again.preconditions, [](const msg::precondition& one) {
    return one.key == "a" && one.expect == msg::expectation::revision;
  }));
  commit.if_none_match = "*";
  CHECK(w.refusal(commit) == 412);
  auto other = commit_of_one("a", "newer");
  other.if_match = file_etag(content_named("older").id);
  CHECK(w.refusal(other) == 412);
  other.if_match = file_etag(content_named("text").id);
  CHECK(w.refusal(other) == 0);
}
