// Members copy an upload from one another where the receiver's link is the limit.
// Requirements: PRE-06.
#include "actors/transfer/links/upload_chain.hpp"

#include <doctest/doctest.h>

namespace holdfast::transfer {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t copied_mib = 1 << 20;

msg::files_setup four_members() {
  msg::files_setup out;
  out.self = "a";
  for (const char* id : {"a", "b", "c", "d"}) {
    msg::file_member one;
    one.raft_id = id;
    one.votes = one.linked = true;
    out.members.push_back(one);
  }
  return out;
}

} // namespace

TEST_CASE("PRE-06 after a second each member copies from the one before it, and goes on while that is no "
          "slower") {
  const auto setup = four_members();
  const std::vector<std::string> order{"c", "b", "d"};
  const upload_chain::instant start{1h};
  upload_chain chain;
  chain.look(start, 0, order);
  chain.look(start + 500ms, 2 * copied_mib, order);
  CHECK(chain.source_of("b", setup).empty());
  chain.look(start + 1s, 5 * copied_mib, order);
  chain.look(start + 2s, 6 * copied_mib, order); // too early to judge: the copies have just reconnected
  CHECK(chain.source_of("c", setup).empty());
  CHECK(chain.source_of("b", setup) == "c");
  CHECK(chain.source_of("d", setup) == "b");
  CHECK(chain.source_of("a", setup).empty());
  chain.look(start + 4s, 30 * copied_mib, order);
  CHECK(chain.source_of("d", setup) == "b");
  // One that left is skipped.
  auto without = setup;
  without.members[1].linked = false;
  CHECK(chain.source_of("d", without) == "c");
  without.members[2].linked = false;
  CHECK(chain.source_of("d", without).empty());
}

TEST_CASE("a chain that is slower is given up, and tried again after a rest") {
  const auto setup = four_members();
  const std::vector<std::string> order{"b", "c"};
  const upload_chain::instant start{1h};
  upload_chain chain;
  chain.look(start, 0, order);
  chain.look(start + 2s, 20 * copied_mib, order);
  REQUIRE(chain.source_of("c", setup) == "b");
  chain.look(start + 4s, 30 * copied_mib, order);
  CHECK(chain.source_of("c", setup).empty());
  chain.look(start + 10s, 200 * copied_mib, order);
  CHECK(chain.source_of("c", setup).empty());
  chain.look(start + 14s, 400 * copied_mib, order);
  CHECK(chain.source_of("c", setup) == "b");
}

TEST_CASE("one copy alone, or none that moves, makes no chain") {
  const auto setup = four_members();
  const upload_chain::instant start{1h};
  upload_chain chain;
  chain.look(start, copied_mib, {"b"});
  chain.look(start + 2s, 2 * copied_mib, {"b"});
  CHECK(chain.source_of("b", setup).empty());
  chain.look(start + 4s, 2 * copied_mib, {"b", "c"});
  CHECK(chain.source_of("c", setup).empty());
}

} // namespace holdfast::transfer
