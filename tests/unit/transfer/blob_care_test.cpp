// Rot and full disks are noticed; small bodies leave the store when a majority has them; the look at all content goes on
// where it was.
// Requirements: PRE-06, PRE-07.
#include "../runtime/loop_fixture.hpp"
#include "actors/transfer/blobs/blob_area.hpp"
#include "actors/transfer/blobs/blob_care.hpp"
#include "actors/transfer/blobs/body_rules.hpp"
#include "actors/transfer/links/blob_source.hpp"
#include "blobs_fakes.hpp"
#include "pull_fakes.hpp"
#include "util/wall_clock.hpp"

#include <doctest/doctest.h>

#include <future>

namespace holdfast::transfer {

namespace {

msg::files_setup three_voters() {
  msg::files_setup out;
  out.self = "a";
  out.alone = false;
  for (const auto* id : {"a", "b", "c"}) {
    msg::file_member one;
    one.raft_id = id;
    one.votes = true;
    out.members.push_back(one);
  }
  return out;
}

/// The care of one node that is alone, without the room around it.
class care_desk {
public:
  care_desk() {
    config.executor = loop.io.get_executor();
    facts.caught_up = true;
  }
  ~care_desk() {
    const std::weak_ptr<void> watched = life;
    life.reset(); // what the loop still does is over before the parts go
    runtime::loop_fixture::eventually([&] { return watched.expired(); });
  }

  /// A file with that content, here and in the store.
  msg::blob keep(const std::string& text) {
    const auto what = blob_of(text);
    REQUIRE(blobs->write_young(what.id, text));
    REQUIRE(blobs->settle());
    table.put({std::string(msg::files_prefix), text, {5}}, {what});
    table.note_held(what.id);
    return what;
  }

  runtime::loop_fixture loop;
  transfer_config config;
  transfer_facts facts;
  file_table table;
  crash_disk disk;
  std::unique_ptr<blob_store> blobs = open_blob_area(disk, {0, msg::wall_ms});
  std::shared_ptr<void> life = std::make_shared<int>();
  transfer_tools tools{.config = config,
                       .facts = facts,
                       .table = table,
                       .worker = *config_worker(),
                       .blobs = *blobs,
                       .disk = disk,
                       .poke = [] {},
                       .life = life};
  blob_care care{tools};
  sources reading{tools, care};

private:
  file_worker* config_worker() {
    config.worker = std::make_shared<file_worker>();
    return config.worker.get();
  }
};

} // namespace

TEST_CASE("rotten content is counted, and wanted again") {
  care_desk here;
  const auto good = here.keep("good");
  const auto rotten = here.keep("rotten");
  here.disk.write(here.blobs->path_of(rotten.id), "ROTTEN", true);
  CHECK(here.loop.run(here.care.verify({good.id, rotten.id})) == 1);
  CHECK(here.facts.status.bad == 1);
  CHECK(here.table.is_held(good.id));
  CHECK_FALSE(here.table.is_held(rotten.id));
  CHECK(here.facts.moved == std::vector<msg::blob_id>{rotten.id});
}

TEST_CASE("PRE-07 content that a program wrote into is given out only once its digest is right") {
  care_desk here;
  const auto read = [&](const msg::source_ptr& from, std::uint64_t at) {
    const auto place = std::make_shared<std::promise<msg::file_piece>>();
    auto answer = place->get_future();
    from->read(at, 4, [place](msg::file_piece got) { place->set_value(std::move(got)); });
    return answer.get();
  };
  for (const std::string now : {"holdfast", "HOLDFAST"}) {
    const auto what = here.keep("holdfast");
    here.disk.write(here.blobs->path_of(what.id), now);
    const auto found = here.loop.run(here.reading.open(what));
    REQUIRE(found.from);
    CHECK(read(found.from, 0).bytes == (now == "holdfast" ? "hold" : ""));
    const auto end = read(found.from, 4);
    CHECK(end.why.status == (now == "holdfast" ? msg::outcome::done : msg::outcome::unavailable));
    CHECK(end.bytes == (now == "holdfast" ? "fast" : ""));
  }
}

TEST_CASE("PRE-07 a full disk is noticed, and so is room that came back") {
  care_desk here;
  const auto view = std::make_shared<written_view>();
  view->put(msg::files_prefix, "a", "{}", 7);
  here.facts.view = view;
  here.loop.run(here.care.look());
  CHECK_FALSE(here.facts.status.own.full);
  CHECK(here.facts.status.own.settled == 7); // the log has no small bodies
  here.disk.free = floor_of(here.disk.total) + 10;
  here.loop.run(here.care.look());
  CHECK_FALSE(here.facts.status.own.full);
  here.table.put({std::string(msg::files_prefix), "missing", {8}},
                 {blob_of("eleven byte")}); // it does not fit
  here.loop.run(here.care.look());
  CHECK(here.facts.status.own.full);
  here.disk.free += 1;
  here.loop.run(here.care.look());
  CHECK_FALSE(here.facts.status.own.full);
}

TEST_CASE("events of a member name it as people know it") {
  auto setup = three_voters();
  CHECK(own_name(setup) == "a"); // nothing better is known yet
  setup.members.front().consensus_id = "id-of-a";
  CHECK(own_name(setup) == "id-of-a");
}

TEST_CASE("a small body leaves the store once a majority of the voters has it synced") {
  auto setup = three_voters();
  std::map<std::string, msg::files_state> heard;
  CHECK(settled_by_majority(setup, 50, heard) == 0);
  heard["b"].settled = 30;
  CHECK(settled_by_majority(setup, 50, heard) == 30);
  heard["c"].settled = 40;
  CHECK(settled_by_majority(setup, 50, heard) == 40);
  CHECK(settled_by_majority(setup, 0, heard) == 30);
  setup.members[2].votes = false; // two voters: both
  CHECK(settled_by_majority(setup, 50, heard) == 30);
  setup.joint = true;
  CHECK(settled_by_majority(setup, 50, heard) == 0);
  setup.alone = true;
  CHECK(settled_by_majority(setup, 50, {}) == 50);
}

TEST_CASE("only bodies that were settled are deleted, each as it was seen") {
  written_view view;
  const auto early = blob_of("early").id;
  const auto late = blob_of("late").id;
  view.put(msg::bodies_prefix, to_string(early), R"("ZWFybHk=")", 5);
  view.put(msg::bodies_prefix, to_string(late), R"("bGF0ZQ==")", 9);
  const auto found = bodies_up_to(view, 8, 100);
  REQUIRE(found.size() == 1);
  CHECK(found[0].id == early);
  CHECK(bodies_up_to(view, 9, 1).size() == 1);
  const auto deletion = deletion_of(found, {1000});
  REQUIRE(deletion->preconditions.size() == 1);
  CHECK(deletion->preconditions[0].expect == msg::expectation::revision);
  CHECK(deletion->preconditions[0].rev.value == 5);
  CHECK(deletion->mutations[0].key == to_string(early));
  CHECK_FALSE(deletion->mutations[0].json);
}

TEST_CASE("the look at all content goes on after a restart where it was") {
  scrub_mark mark{1000, 900, blob_of("x").id};
  const auto read = parse_scrub_mark(to_json(mark));
  REQUIRE(read);
  CHECK(read->since_ms == 1000);
  CHECK(read->whole_ms == 900);
  CHECK(read->after == mark.after);
  CHECK_FALSE(parse_scrub_mark("").has_value());
}

} // namespace holdfast::transfer
