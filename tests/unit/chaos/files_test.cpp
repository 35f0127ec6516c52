// The checkers of files, on histories that are right and on such that must be caught.
#include "tools/chaos/checks/files.hpp"
#include "tools/chaos/scenario/scenario_parser.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"

#include <doctest/doctest.h>

using namespace holdfast::chaos;
using namespace std::chrono_literals;

namespace {

file_operation put(const std::string& path, const std::string& digest, op_outcome outcome = op_outcome::ok) {
  return {path, file_op::put, outcome, digest, "", 0};
}

file_operation get(const std::string& path, const std::string& digest) {
  return {path, file_op::get, op_outcome::ok, digest, digest, 0};
}

file_operation removed(const std::string& path, op_outcome outcome = op_outcome::ok) {
  return {path, file_op::remove, outcome, "", "", 0};
}

member_files serving(unsigned number, const file_digests& files) {
  return {number, files, files, {}};
}

bool lost(const std::vector<file_operation>& made, const file_digests& files) {
  return !check_lost_files(made, {serving(1, files)}).empty();
}

} // namespace

TEST_CASE("no-lost-file: what was acknowledged last is served by every member") {
  const std::vector<file_operation> made{put("a", "1"), put("a", "2"), get("a", "2"), put("b", "3"),
                                         removed("b")};
  CHECK(!lost(made, {{"a", "2"}}));
  CHECK(lost(made, {}));
  CHECK(lost(made, {{"a", "1"}}));
  CHECK(lost(made, {{"a", "2"}, {"b", "3"}})); // a deleted file came back
  CHECK(check_lost_files(made, {serving(1, {{"a", "2"}}), serving(2, {})}) ==
        std::vector<std::string>{"member 2 serves no file as a and not 2, sent at 0.000 s"});
}

TEST_CASE("no-lost-file: a refused upload leaves the old file, an unknown one may come at any time") {
  CHECK(lost({put("a", "1"), put("a", "2", op_outcome::refused)}, {{"a", "2"}}));
  const std::vector<file_operation> unsure{put("a", "1"), put("a", "2", op_outcome::unknown), get("a", "1")};
  CHECK(!lost(unsure, {{"a", "1"}}));
  CHECK(!lost(unsure, {{"a", "2"}}));
  CHECK(lost(unsure, {}));
  CHECK(!lost({put("a", "1"), removed("a", op_outcome::unknown)}, {}));
}

TEST_CASE("no-lost-file: a client sees its own last upload, wherever it reads") {
  CHECK(lost({put("a", "1"), put("a", "2"), get("a", "1")}, {{"a", "2"}}));
  CHECK(lost({put("a", "1"), get("a", "")}, {{"a", "1"}}));
}

TEST_CASE("right-bytes: a successful download has the digest that its answer told") {
  auto wrong = get("a", "1");
  CHECK(check_right_bytes({wrong}).empty());
  wrong.told = "2";
  CHECK(check_right_bytes({wrong}).size() == 1);
  wrong.outcome = op_outcome::unknown; // a broken transfer is no wrong file
  CHECK(check_right_bytes({wrong}).empty());
}

TEST_CASE("equal-trees and no-leftovers look at the disks") {
  const auto one = serving(1, {{"a", "1"}, {"b", "2"}});
  auto other = one;
  other.number = 3;
  CHECK(check_equal_trees({one, other}).empty());
  other.tree = {{"a", "2"}, {"c", "3"}};
  CHECK(check_equal_trees({one, other}).size() == 3);
  CHECK(check_leftovers({one, other}).empty());
  other.leftovers = {"in/x.part"};
  CHECK(check_leftovers({one, other}) == std::vector<std::string>{"member 3 still has in/x.part"});
}

TEST_CASE("the words about files are read") {
  const auto s = parse_scenario("scenario \"s\"\ncluster disk small 256MiB unsafe skip-spread\n"
                                "files clients 4 rate 20 small 5 large 3 get 4 delete 1 size 8MiB\n"
                                "fill files of active\nlose files of 2\nrot file of 3\nempty all\n"
                                "wait for files within 30s\nexpect violation of no-lost-file\n",
                                "f");
  CHECK(s.files.clients == 4);
  CHECK(s.files.largest_kib == 8192);
  CHECK(s.files.remove == 1);
  REQUIRE(s.steps.size() == 5);
  CHECK(s.steps[0].act.what == action_kind::fill_files);
  CHECK(to_text(s.steps[0].act) == "fill files of active");
  CHECK(to_text(s.steps[1].act) == "lose files of 2");
  CHECK(to_text(s.steps[2].act) == "rot file of 3");
  CHECK(s.steps[4].condition == condition_kind::files);
  for (const char* wrong : {"files clients 3", "wait for files within 1s", "fill files of 1", "lose files 2"})
    CHECK_THROWS_AS(static_cast<void>(parse_scenario(std::string{"scenario \"s\"\n"} + wrong, "f")),
                    scenario_error);
}
