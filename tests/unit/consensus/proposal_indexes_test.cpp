// A provisional revision becomes the index of its proposal, and never that of another entry.
#include "actors/consensus/proposal_indexes.hpp"

#include <doctest/doctest.h>

#include <memory>

namespace {

/// The revision that goes into the log for a write over that proposal; 0: the write is refused.
std::uint64_t revision_logged(const holdfast::consensus::proposal_indexes& indexes, std::uint64_t term,
                              holdfast::msg::proposal_id over) {
  using namespace holdfast::msg;
  auto tx = std::make_shared<transaction>();
  tx->preconditions.push_back({"things", "b", expectation::revision, {3}});
  tx->preconditions.push_back({"things", "a", expectation::revision, provisional_revision(over)});
  const auto resolved = indexes.resolve(term, tx);
  if (!resolved)
    return 0;
  CHECK(resolved->preconditions.front().rev.value == 3);
  return resolved->preconditions.back().rev.value;
}

} // namespace

TEST_CASE("a proposal's index is known in its term, whatever entries stand in between") {
  holdfast::consensus::proposal_indexes indexes;
  indexes.note(2, 5, 10);
  indexes.note(2, 7, 14);
  CHECK(revision_logged(indexes, 2, 5) == 10);
  CHECK(revision_logged(indexes, 2, 7) == 14);
  CHECK(revision_logged(indexes, 2, 6) == 0); // it was refused
  CHECK(revision_logged(indexes, 2, 8) == 0);
}

TEST_CASE(
    "a leader that is elected again knows no index of its earlier term: another entry may stand there") {
  holdfast::consensus::proposal_indexes indexes;
  indexes.note(2, 5, 10);
  CHECK(revision_logged(indexes, 4, 5) == 0);
  indexes.note(4, 6, 12);
  CHECK(revision_logged(indexes, 4, 5) == 0);
  CHECK(revision_logged(indexes, 4, 6) == 12);
}

TEST_CASE("proposals of several request loops are known in whatever order they come") {
  holdfast::consensus::proposal_indexes indexes;
  indexes.note(2, 7, 10);
  indexes.note(2, 5, 11);
  indexes.note(2, 5, 12);
  CHECK(revision_logged(indexes, 2, 5) == 11);
  CHECK(revision_logged(indexes, 2, 7) == 10);
}

TEST_CASE("the index of a proposal is forgotten some entries after it was applied") {
  holdfast::consensus::proposal_indexes indexes;
  indexes.note(2, 5, 10);
  indexes.applied(10 + indexes.kept_entries);
  CHECK(revision_logged(indexes, 2, 5) == 10);
  indexes.applied(11 + indexes.kept_entries);
  CHECK(revision_logged(indexes, 2, 5) == 0);
}
