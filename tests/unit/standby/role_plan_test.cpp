// Which role a node starts with, what a person may change, and who gives way.
// Requirements: SYN-04, SYN-07, SYN-09, SYN-10, SYN-11, CFG-09, TRB-06.
#include "actors/standby/roles/role_plan.hpp"

#include "actors/standby/roles/presence.hpp"

#include <doctest/doctest.h>

namespace holdfast::standby {

using msg::standby_role;
using step = role_answer::step;

namespace {

msg::role_record role_of(standby_role role, std::uint64_t epoch, const std::string& node) {
  return {role, {epoch, node}, true, {epoch, node}, false};
}

msg::sink_news sink_in(msg::sync_state state, std::uint64_t on_disk, std::uint64_t source_last) {
  msg::sink_news out;
  out.state = state;
  out.on_disk = on_disk;
  out.source_last = source_last;
  return out;
}

} // namespace

TEST_CASE("the settings count on the first start alone") {
  CHECK_FALSE(plan_start({}).paired);
  const auto first = plan_start({true, false, true, std::nullopt, false});
  CHECK(first.role == standby_role::active);
  CHECK_FALSE(first.ask_first);
  CHECK(plan_start({true, true, true, std::nullopt, false}).role == standby_role::waiting);
  const auto again = plan_start({true, true, false, role_of(standby_role::active, 1, "a"), false});
  CHECK(again.role == standby_role::active);
  CHECK(again.ask_first);
}

TEST_CASE("an edit of Passive while the daemon was stopped changes the role") {
  const auto up = plan_start({true, false, false, role_of(standby_role::passive, 3, "b"), true});
  CHECK(up.role == standby_role::promoting);
  CHECK(up.forced);
  const auto record = begin_record(up, role_of(standby_role::passive, 3, "b"), "a");
  CHECK(record.own == msg::epoch{4, "a"});
  CHECK(record.forced);
  CHECK(plan_start({true, true, false, role_of(standby_role::active, 3, "b"), true}).role ==
        standby_role::yielded);
  // Without a whole copy there is nothing to serve.
  const msg::role_record met{standby_role::waiting, {}, false, {3, "b"}, false};
  CHECK(plan_start({true, false, false, met, true}).role == standby_role::waiting);
  // What never met another node has its own data still, or an empty log that nobody filled.
  const auto first = plan_start({true, false, false, msg::role_record{}, true});
  CHECK(first.role == standby_role::active);
  CHECK(first.adopts);
  const auto once_more = plan_start({true, false, true, begin_record(first, msg::role_record{}, "b"), false});
  CHECK(once_more.adopts); // that start ended before the log was made this node's own
  CHECK_FALSE(up.adopts);
}

TEST_CASE("a promotion or a healing that a crash cut short goes on, whatever was edited") {
  for (const auto role : {standby_role::promoting, standby_role::diverged}) {
    for (const bool passive : {false, true})
      CHECK(plan_start({true, passive, false, role_of(role, 3, "b"), true}).role == role);
  }
}

TEST_CASE("nothing is promoted beside an active node") {
  const auto own = role_of(standby_role::passive, 3, "a");
  const auto sink = sink_in(msg::sync_state::in_sync, 10, 10);
  const std::vector<heard_epoch> active{{"a", {3, "a"}, standby_role::active, 10}};
  const auto refused = plan_change({true, false}, own, sink, active, {});
  CHECK(refused.what == step::refuse);
  CHECK(refused.text.find("Node a is active") != std::string::npos);
  CHECK(plan_change({true, true}, own, sink, active, {}).what == step::take);
  const std::vector<heard_epoch> yielded{{"a", {3, "a"}, standby_role::yielded, 10}};
  CHECK(plan_change({true, false}, own, sink, yielded, {}).what == step::fetch);
}

TEST_CASE(
    "a node that was overtaken is promoted by force when the other one is gone before it could follow") {
  const auto own = role_of(standby_role::diverged, 3, "a");
  const auto lost = sink_in(msg::sync_state::connecting, 10, 10);
  CHECK(plan_change({true, false}, own, lost, {}, {}).what == step::refuse);
  CHECK(plan_change({true, true}, own, lost, {}, {}).what == step::promote);
  CHECK(plan_change({true, true}, own, lost, {{"b", {4, "b"}, standby_role::active, 10}}, {}).what ==
        step::refuse);
}

TEST_CASE("after a loss the node that had everything is promoted, another one by force alone") {
  const auto own = role_of(standby_role::passive, 3, "a");
  const auto whole = plan_change({true, false}, own, sink_in(msg::sync_state::in_sync, 10, 10), {}, {});
  CHECK(whole.what == step::promote);
  CHECK(whole.text.find("up to index 10") != std::string::npos);
  const auto behind = sink_in(msg::sync_state::syncing, 10, 25);
  const auto refused = plan_change({true, false}, own, behind, {}, {});
  CHECK(refused.what == step::refuse);
  CHECK(refused.text.find("15 changes") != std::string::npos);
  CHECK(plan_change({true, true}, own, behind, {}, {}).what == step::promote);
  const std::vector<heard_epoch> better{{"c", {3, "a"}, standby_role::passive, 12}};
  CHECK(plan_change({true, false}, own, sink_in(msg::sync_state::in_sync, 10, 10), better, {}).what ==
        step::refuse);
  auto empty = own;
  empty.complete = false;
  CHECK(plan_change({true, true}, empty, behind, {}, {}).what == step::refuse);
}

TEST_CASE("the role is given up where somebody can take it over") {
  const auto own = role_of(standby_role::active, 3, "a");
  CHECK(plan_change({false, false}, own, {}, {}, {}).what == step::refuse);
  CHECK(plan_change({false, true}, own, {}, {}, {}).what == step::yield);
  msg::stream_row row;
  row.state = msg::sync_state::in_sync;
  CHECK(plan_change({false, false}, own, {}, {}, {row}).what == step::yield);
  row.purpose = msg::stream_purpose::observer;
  CHECK(plan_change({false, false}, own, {}, {}, {row}).what == step::refuse);
  CHECK(plan_change({false, false}, role_of(standby_role::passive, 3, "a"), {}, {}, {}).what ==
        step::nothing);
}

TEST_CASE("of two that were promoted at the same moment one gives way") {
  CHECK(overtaken({3, "a"}, {3, "b"}));
  CHECK_FALSE(overtaken({3, "b"}, {3, "a"}));
  CHECK(overtaken({3, "b"}, {4, "a"}));
}

TEST_CASE("C-25 an active node finds out that its disk lost what a standby has") {
  const msg::epoch own{3, "a"};
  CHECK(has_lost(own, 10, {"b", own, standby_role::passive, 11}));
  CHECK_FALSE(has_lost(own, 11, {"b", own, standby_role::passive, 11}));
  CHECK_FALSE(has_lost(own, 0, {"b", own, standby_role::passive, 11}));       // its own log was not read yet
  CHECK_FALSE(has_lost(own, 10, {"b", own, standby_role::diverged, 11}));     // of another line
  CHECK_FALSE(has_lost(own, 10, {"b", {2, "b"}, standby_role::passive, 11})); // of an earlier epoch
}

TEST_CASE("of two active nodes exactly one stops, and never the only one with the pair's data") {
  const auto variant = [](const std::string& process, unsigned bits) {
    return presence{process, "cloned id", {1 + bits % 2, "a"}, true, (bits & 2U) != 0, bits / 4};
  };
  for (unsigned first = 0; first < 12; ++first) {
    const auto one = variant("one", first);
    CHECK_FALSE(must_stop(one, one));
    for (unsigned second = 0; second < 12; ++second) {
      const auto other = variant("other", second);
      CHECK(must_stop(one, other) != must_stop(other, one));
      if (one.established && !other.established)
        CHECK(must_stop(other, one));
    }
  }
}

} // namespace holdfast::standby
