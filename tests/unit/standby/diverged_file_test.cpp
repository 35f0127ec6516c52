// What an overtaken active wrote alone, as people and `holdfast ha diverged` read it.
#include "nodefiles/diverged_file.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::standby;

namespace {

const diverged_head lost_line{{3, "node-a"}, 100, 104, "node-b"};

msg::transaction order_of_bob() {
  msg::transaction tx;
  tx.principal = "bob";
  tx.time = {1'700'000'000'000};
  tx.preconditions = {{"profiles", "new", msg::expectation::absent, {}},
                      {"profiles", "old", msg::expectation::revision, {42}}};
  tx.mutations = {{"profiles", "new", R"({"Name":"new","Meta":{"a":"\\n"}})"},
                  {"_index", "profiles/new", "{}"},
                  {"profiles", "old", std::nullopt}};
  return tx;
}

} // namespace

TEST_CASE(
    "C-11 the file holds every object as it was written, and only counts what the server keeps for itself") {
  std::uint64_t hidden = 0;
  const auto lines = to_lines(101, order_of_bob(), hidden);
  const auto read = parse_diverged(to_line(lost_line) + lines + last_line(hidden));
  REQUIRE(read);
  CHECK(read->head.epoch == lost_line.epoch);
  CHECK(read->head.from == 100);
  CHECK(read->head.active == "node-b");
  CHECK(read->hidden == 1);
  REQUIRE(read->changes.size() == 2);
  CHECK(read->changes[0].principal == "bob");
  CHECK(read->changes[0].object == R"({"Name":"new","Meta":{"a":"\\n"}})");
  CHECK(read->changes[0].replaced == 0);
  CHECK(read->changes[1].object == "null");
  CHECK(read->changes[1].replaced == 42);
}

TEST_CASE("a file that was cut short is not taken for a whole one") {
  std::uint64_t hidden = 0;
  const auto text = to_line(lost_line) + to_lines(101, order_of_bob(), hidden) + last_line(hidden);
  for (std::size_t kept = 0; kept < text.size(); ++kept)
    CHECK_FALSE(parse_diverged(std::string_view(text).substr(0, kept)));
  CHECK(parse_diverged(text));
  CHECK_FALSE(parse_diverged(text + "{}\n"));
}
