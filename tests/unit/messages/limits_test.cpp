// docs/reference/limits.md lists every bound as it is, so that nobody has to read a header to know what a node bears.
#include "util/limits.hpp"
#include "util/memory_budgets.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <set>
#include <string>

using namespace holdfast::msg;

namespace {

/// "64 KiB a stream" for 65536 "bytes a stream".
std::string told(const limit_row& row) {
  constexpr std::uint64_t kib = 1024;
  constexpr std::string_view bytes = "bytes";
  const bool large = row.unit.starts_with(bytes) && row.value != 0 && row.value % kib == 0;
  if (!large)
    return std::to_string(row.value) + " " + std::string(row.unit);
  const bool mib = row.value % (kib * kib) == 0;
  return std::to_string(row.value / (mib ? kib * kib : kib)) + (mib ? " MiB" : " KiB") +
         std::string(row.unit.substr(bytes.size()));
}

std::string line_of(const limit_row& row) {
  return "| `" + std::string(row.name) + "` | " + told(row);
}

} // namespace

TEST_CASE("docs/reference/limits.md and the table of limits say the same") {
  std::ifstream page(std::string(HOLDFAST_SOURCE_ROOT) + "/docs/reference/limits.md");
  REQUIRE(page);
  std::set<std::string> lines;
  for (std::string line; std::getline(page, line);)
    if (line.starts_with("| `"))
      lines.insert(line.substr(0, line.find(" | ", line.find(" | ") + 1))); // the other columns are prose
  for (const auto& row : limit_table) {
    INFO("docs/reference/limits.md lacks the line " << line_of(row));
    CHECK(lines.erase(line_of(row)) == 1);
  }
  for (const auto& left : lines) {
    INFO("docs/reference/limits.md has a line that util/limits.hpp has not: " << left);
    CHECK(false);
  }
}

TEST_CASE("the budgets take a quarter of a small member's memory, and have the table's values on a large one") {
  for (std::uint64_t memory = std::uint64_t{512} << 20; memory <= std::uint64_t{64} << 30; memory *= 2) {
    const auto of = budgets_for(memory);
    CHECK(3 * of.unread_answers.all + of.large_bodies.all + 2 * of.etcd_buffers.all + of.unread_events +
              of.change_backlog + of.filter_indexes + 2 * of.download_buffers + of.boot_cache <=
          memory / 4);
  }
  const auto large = budgets_for(std::uint64_t{16} << 30);
  CHECK(large.unread_answers.all == limit("unread-answers"));
  CHECK(large.large_bodies.each == limit("large-bodies-user"));
  CHECK(budgets_for(std::uint64_t{1} << 30).etcd_response == 128U << 20);
}
