// What a node that follows makes of the stream. Requirements: SYN-05, SYN-06, SYN-11, C-11.
#include "actors/standby/sink/sink_plan.hpp"

#include <raft/codec.hpp>

#include <doctest/doctest.h>

namespace holdfast::standby {

namespace {

namespace stream = msg::stream;

const msg::epoch first_epoch{1, "a"};

msg::fence_record first_history() {
  return msg::next_fence({}, {first_epoch, 1}, 0, false);
}

stream::welcome welcome_of(const msg::fence_record& history, std::uint64_t last) {
  stream::welcome out;
  out.node = "source";
  out.now = history.now.which;
  out.last = last;
  out.history = to_json(history);
  return out;
}

msg::logged_entry entry_of(std::uint64_t term, msg::entry_kind kind, const char* text) {
  return {term, static_cast<std::uint8_t>(kind), std::make_shared<const std::string>(text)};
}

/// A log that ends at 10, of the first epoch.
sink_plan at_ten() {
  sink_plan plan(
      {.last = 10, .term = 1, .chain = 77, .applied = 10, .members = "config", .only_founded = false});
  msg::sink_orders orders;
  orders.own_node = "sink";
  orders.history = first_history();
  orders.seen = orders.own = first_epoch;
  plan.follow(orders);
  return plan;
}

/// The beginning of a base file with that configuration (wal/base_file.hpp).
std::string base_file(const std::string& members, char chain) {
  std::string out(72, '\0');
  out[40] = 1; // not empty
  out[52] = chain;
  out += static_cast<char>(members.size());
  out += std::string(3, '\0') + members + "state";
  return out;
}

} // namespace

TEST_CASE("SYN-06 an entry is acknowledged and applied once it is on the disk, and the end of the log is "
          "told once") {
  auto plan = at_ten();
  const auto hello = plan.hello();
  REQUIRE(hello);
  CHECK(hello->last == 10);
  CHECK(hello->chain == 77);
  CHECK(hello->own == first_epoch);
  CHECK(plan.on_frame(welcome_of(first_history(), 12)).close.empty());

  const auto sent = plan.on_frame(stream::entries{
      first_epoch,
      11,
      {entry_of(1, msg::entry_kind::command, "x"), entry_of(1, msg::entry_kind::compact, "y")},
      78});
  REQUIRE(sent.persist.size() == 2);
  CHECK(sent.persist[1].index.value == 12);
  CHECK(sent.apply.entries.empty());
  CHECK_FALSE(sent.answer);
  CHECK_FALSE(plan.hello()); // a new connection would tell too much
  CHECK_FALSE(plan.on_frame(stream::live{12}).realtime);

  const auto synced = plan.on_disk(12);
  REQUIRE(synced.apply.entries.size() == 2);
  REQUIRE(synced.apply.cut_configs.size() == 1);
  CHECK(synced.apply.cut_configs[0].second == "config");
  REQUIRE(synced.compare);
  CHECK(synced.compare->chain == 78);
  REQUIRE(synced.answer);
  CHECK(std::get<stream::ack>(*synced.answer).on_disk == 12);
  CHECK(synced.realtime);
  CHECK_FALSE(plan.on_disk(12).realtime);
  plan.on_applied(12, 11);
  CHECK(plan.news().state == msg::sync_state::syncing); // content is missing
  plan.on_applied(12, 12);
  CHECK(plan.news().state == msg::sync_state::in_sync);
  CHECK(plan.ack().files == 0); // its role on the disk does not say so yet
  msg::sink_orders noted;
  noted.own = first_epoch;
  noted.promotable = true;
  plan.follow(noted);
  CHECK(plan.ack().files == 12);
}

TEST_CASE("SYN-05 a whole copy is not given up for the log of a node that began anew") {
  auto plan = at_ten();
  const auto anew = msg::next_fence({}, {{1, "z"}, 1}, 0, false);
  CHECK(plan.on_frame(welcome_of(anew, 3)).close.find("empty disk") != std::string::npos);
  plan.on_lost("");
  CHECK(plan.hello()->generation == 0);
  CHECK(plan.hello()->seen == first_epoch);

  auto later = first_history();
  for (std::uint64_t number = 2; number <= msg::fence_record::most_before + 2; ++number) {
    CHECK(of_one_pair(first_epoch, {}, later));
    later = msg::next_fence(later, {{number, "b"}, 10 * number}, 0, false);
  }
  CHECK(of_one_pair(first_epoch, first_history(), later)); // its epoch is too old to be listed
  CHECK(of_one_pair({}, {}, anew));
  CHECK_FALSE(of_one_pair(first_epoch, {}, {}));
}

TEST_CASE("a log that turns out to be another one takes a base") {
  auto plan = at_ten();
  static_cast<void>(plan.on_frame(welcome_of(first_history(), 12)));
  CHECK(plan.on_chain({10, 77}, 77).close.empty());
  CHECK_FALSE(plan.on_chain({10, 77}, 78).close.empty());
  plan.on_lost("");
  CHECK(plan.hello()->generation != 0);
}

TEST_CASE("SYN-05 a base goes on where an earlier connection stopped, and the log continues behind it") {
  auto plan = at_ten();
  static_cast<void>(plan.on_frame(welcome_of(first_history(), 500)));
  const auto file = base_file("members", 9);
  const auto coming = plan.on_frame(stream::base{3, 400, 1, file.size()});
  REQUIRE(coming.expect);
  CHECK(coming.wait);
  CHECK_FALSE(plan.on_stored(3, 5).wait); // five bytes are there from before
  const auto piece = plan.on_frame(stream::piece{0, file});
  REQUIRE(piece.store);
  CHECK(piece.store->offset == 5);
  CHECK(piece.store->bytes == file.substr(5));
  CHECK(plan.on_stored(3, file.size()).install);
  plan.on_lost("cut");
  CHECK_FALSE(plan.hello()); // the disk still works on it
  static_cast<void>(plan.on_installed(true));
  const auto hello = plan.hello();
  REQUIRE(hello);
  CHECK(hello->last == 400);
  CHECK(hello->chain == 9);

  static_cast<void>(plan.on_frame(welcome_of(first_history(), 500)));
  static_cast<void>(
      plan.on_frame(stream::entries{first_epoch, 401, {entry_of(1, msg::entry_kind::compact, "")}, 1}));
  const auto synced = plan.on_disk(401);
  REQUIRE(synced.apply.cut_configs.size() == 1);
  CHECK(synced.apply.cut_configs[0].second == "members");
}

TEST_CASE("C-11 entries of another line are told, and none is written") {
  auto plan = at_ten();
  const auto promoted = msg::next_fence(first_history(), {{2, "b"}, 8}, 0, true);
  CHECK_FALSE(plan.on_frame(welcome_of(promoted, 20)).close.empty());
  REQUIRE(plan.news().forked);
  CHECK(*plan.news().forked == promoted);
}

TEST_CASE("C-25 what the active node has lost is put aside here, and no older base takes its place") {
  auto plan = at_ten();
  auto shorter = welcome_of(first_history(), 7);
  CHECK(plan.on_frame(shorter).close.empty()); // a member of a cluster may be a little behind
  shorter.counted = true;
  CHECK_FALSE(plan.on_frame(shorter).close.empty());
  CHECK(plan.news().forked);
  CHECK(plan.news().on_disk == 10);
  CHECK(plan.news().source_last == 7);
}

TEST_CASE("SYN-11 a source of a lower epoch is refused with the higher one") {
  auto plan = at_ten();
  msg::sink_orders orders;
  orders.seen = {3, "c"};
  plan.follow(orders);
  const auto refused = plan.on_frame(welcome_of(first_history(), 20));
  CHECK_FALSE(refused.close.empty());
  REQUIRE(refused.answer);
  const auto& bye = std::get<stream::bye>(*refused.answer);
  CHECK(bye.code == msg::bye_code::fenced);
  CHECK(bye.text == R"({"Epoch":3,"Node":"c"})");
}

TEST_CASE("SYN-04 data from before are told, and the entry of a lone node gives way") {
  sink_plan old({.last = 10, .term = 1, .chain = 5, .applied = 10, .members = "", .only_founded = false});
  static_cast<void>(old.on_frame(welcome_of(first_history(), 20)));
  static_cast<void>(old.on_frame(stream::bye{msg::bye_code::behind, ""}));
  CHECK(old.news().foreign);

  // A cluster that was never a pair has no epochs, so only the log itself tells that it is this node's own.
  const std::string own = "22222222-2222-4222-8222-222222222222";
  const auto alone = raft::encode_config(raft::make_config({*raft::parse_node_id(own)}));
  sink_plan kept({.last = 10, .term = 1, .chain = 5, .applied = 10, .members = alone, .only_founded = false});
  msg::sink_orders orders;
  orders.own_node = own;
  kept.follow(orders);
  auto of_cluster = welcome_of({}, 200);
  of_cluster.history.clear();
  CHECK(kept.on_frame(of_cluster).close.empty());
  const auto offered = kept.on_frame(stream::base{3, 100, 1, 5});
  CHECK_FALSE(offered.expect);
  CHECK_FALSE(offered.close.empty());
  CHECK(kept.news().foreign);

  sink_plan fresh({.last = 1, .term = 1, .chain = 5, .applied = 0, .members = "", .only_founded = true});
  CHECK(fresh.hello()->last == 0);
  static_cast<void>(fresh.on_frame(welcome_of(first_history(), 20)));
  const auto written =
      fresh.on_frame(stream::entries{first_epoch, 1, {entry_of(1, msg::entry_kind::command, "x")}, 1});
  REQUIRE(written.cut_from);
  CHECK(*written.cut_from == 1);
}

} // namespace holdfast::standby
