// Epochs of a synchronous pair: who comes first, how far two logs can be equal, and records that are read as they were written.
// Requirements: SYN-11.
#include "store/standby_records.hpp"

#include <doctest/doctest.h>

#include <limits>

namespace holdfast::msg {

namespace {

fence_record line_of(std::vector<begun_epoch> all) {
  fence_record out;
  for (auto& one : all)
    out = next_fence(out, std::move(one), 1, false);
  return out;
}

} // namespace

TEST_CASE("of two epochs with one number the node decides") {
  CHECK(epoch{2, "a"} > epoch{1, "b"});
  CHECK(epoch{2, "b"} > epoch{2, "a"});
}

TEST_CASE("two logs are equal up to the end of their last common epoch") {
  const auto old_active = line_of({{{1, "a"}, 1}});
  const auto promoted = line_of({{{1, "a"}, 1}, {{2, "b"}, 100}});
  const auto also_promoted = line_of({{{1, "a"}, 1}, {{2, "c"}, 90}});
  CHECK(last_common_index(old_active, promoted) == 99);
  CHECK(last_common_index(promoted, old_active) == 99);
  CHECK(last_common_index(promoted, also_promoted) == 89);
  CHECK(last_common_index(promoted, promoted) == std::numeric_limits<std::uint64_t>::max());
  CHECK_FALSE(last_common_index(promoted, line_of({{{7, "x"}, 1}})));
}

TEST_CASE("a history keeps its newest epochs") {
  fence_record all;
  for (std::uint64_t number = 1; number <= 70; ++number)
    all = next_fence(all, {{number, "n"}, number * 10}, 1, false);
  CHECK(all.now.which.number == 70);
  REQUIRE(all.before.size() == fence_record::most_before);
  CHECK(all.before.back().which.number == 69);
}

TEST_CASE("records are read as they were written") {
  auto fence = line_of({{{1, "a"}, 1}, {{2, "b"}, 100}});
  fence.forced = true;
  CHECK(parse_fence(to_json(fence)) == fence);
  const standby_record standby{"host", "https://10.0.0.2:8092", "key", stream_purpose::observer};
  CHECK(parse_standby(to_json(standby)) == standby);
  const role_record role{standby_role::yielded, {3, "a"}, true, {4, "b"}};
  CHECK(parse_role(to_json(role)) == role);
  CHECK_FALSE(parse_role(R"({"Role":"king"})"));
  CHECK_FALSE(parse_fence("{}"));
}

} // namespace holdfast::msg
