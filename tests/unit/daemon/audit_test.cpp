// The audit trail's limits, and the outcomes that it derives.
#include "actors/audit/line_queue.hpp"

#include <doctest/doctest.h>

namespace holdfast::audit {
namespace {

constexpr steady_time audit_start{std::chrono::hours(1)};

/// How many of `count` lines the queue takes.
std::uint64_t taken_by(line_queue& queue, const std::string& user, std::uint64_t count, int second = 0,
                       const std::string& object = "users/eve") {
  const auto before = queue.dropped();
  for (std::uint64_t line = 0; line < count; ++line)
    queue.push({.principal = user}, {category::tokens, "create", object},
               audit_start + std::chrono::seconds(second), {});
  return count - (queue.dropped() - before);
}

TEST_CASE("audit: each user has a share, and all together have a limit") {
  line_queue queue(category::tokens, {5, 100});
  for (const auto* user : {"a", "b", "c", "d"})
    CHECK(taken_by(queue, user, 1000) == 100);
  CHECK(taken_by(queue, "e", 1000) == 0);
  CHECK(taken_by(queue, "a", 1000, 2) == 10);
  CHECK(taken_by(queue, "a", 1000, 9999) == 100);
  CHECK(taken_by(queue, "b", 1000, 9999, std::string(9000, '\n')) == 20);
}

TEST_CASE("audit: a queue that nobody reads is bounded, and reports its drops once") {
  line_queue queue(category::tokens, {100'000, 1'000'000});
  const auto taken = taken_by(queue, "a", 5000, 0, std::string(256, '\n'));
  CHECK(taken < line_queue::most_bytes / 1024);
  std::uint64_t lines = 0;
  while (queue.pop(audit_start, {}))
    ++lines;
  CHECK(lines == taken);
  CHECK_FALSE(queue.idle());
  const auto report = queue.pop(audit_start + std::chrono::seconds(1), {}).value_or(queued_line{});
  CHECK(report.text == "event=audit_lines_dropped category=tokens lines=" + std::to_string(5000 - taken) +
                           " from=1970-01-01T00:00:00Z to=1970-01-01T00:00:00Z");
  CHECK(queue.idle());
}

TEST_CASE("audit: a request is not done only if nothing can have changed") {
  const auto result_of = [](const char* path, unsigned status) {
    return entry_of_request("POST", path, status, true).result;
  };
  CHECK(result_of("users", 503) == outcome::not_done);
  CHECK(result_of("users", 504) == outcome::unknown);
  CHECK(result_of("system/consensus/leave", 409) == outcome::not_done);
  CHECK(result_of("system/consensus/leave", 503) == outcome::unknown);
  CHECK(result_of("system/consensus/rotate", 409) == outcome::unknown);
  CHECK(entry_of_request("POST", "system/consensus/redeem", 503, false).changes.at(0).group ==
        category::failures);
}

} // namespace
} // namespace holdfast::audit
