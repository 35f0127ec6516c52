// The room of files on a node that is alone, with a store that the test writes, and how it finds what changed there.
// Requirements: PRE-06, STA-08.
#include "actors/transfer/file_service.hpp"
#include "actors/transfer/transfer_names.hpp"

#include "../runtime/loop_fixture.hpp"
#include "actors/runtime/spawn_function.hpp"
#include "pull_fakes.hpp"
#include "util/base64.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <sstream>

namespace holdfast::transfer {

using namespace std::chrono_literals;

namespace {

std::string record_of(std::string_view bytes) {
  return to_json(msg::file_record{blob_of(bytes), {}});
}

/// What the actor `replay` answers: the view that the test set last.
struct written_store {
  std::mutex mutex;
  msg::view_ptr view = std::make_shared<written_view>();

  msg::view_ptr now() {
    const std::lock_guard lock(mutex);
    return view;
  }
  /// Readers keep the views they have.
  template <class Change>
  void change(Change make) {
    const std::lock_guard lock(mutex);
    auto next = std::make_shared<written_view>(static_cast<const written_view&>(*view));
    make(*next);
    view = next;
  }
};

msg::replay_actor start_store(caf::actor_system& system, std::shared_ptr<written_store> store) {
  return runtime::spawn_function(
      system, [store](msg::replay_actor::pointer) -> msg::replay_actor::behavior_type {
        return {
            [](msg::write_atom, const msg::transaction_ptr&) { return msg::write_result{}; },
            [store](msg::read_atom, msg::consistency) {
              return msg::read_result{store->now(), {}};
            },
            [](msg::changes_atom, const caf::actor&) {},
            [store](msg::status_atom) {
              msg::consensus_status out;
              out.commit_index = out.applied_index = store->now()->applied_index();
              return out;
            },
        };
      });
}

class lone_room {
public:
  lone_room() {
    std::filesystem::create_directories(root / "plugins");
    store->change([](written_view& view) { view.put("profiles", "a", "{}", 1); });
    transfer_config config;
    config.executor = loop.io.get_executor();
    config.ask = &loop.host.ask();
    config.replay = actor;
    config.file_root = root;
    config.plugin_root = root / "plugins";
    config.worker = std::make_shared<file_worker>();
    service = std::make_shared<file_service>(std::move(config));
    room = service->current();
    auto setup = std::make_shared<msg::files_setup>();
    setup->self = setup->active_raft = "a";
    boost::asio::post(loop.io, [this, setup] { service->on_setup(setup); });
  }
  ~lone_room() {
    boost::asio::post(loop.io, [this] { service->close(); });
    const std::weak_ptr<holdfast::transfer::transfer> watched = room;
    boost::asio::post(loop.io, [this] {
      room.reset();
      service.reset();
    });
    runtime::loop_fixture::eventually([&] { return watched.expired(); });
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    std::filesystem::remove_all(root);
  }

  msg::landed upload(const std::string& id, const std::string& bytes) {
    auto wish = std::make_shared<msg::upload_wish>();
    wish->id = id;
    msg::landing_result to;
    REQUIRE(runtime::loop_fixture::eventually([&] { // the disk is being opened
      to = loop.run(room->receive(wish));
      return to.to != nullptr;
    }));
    std::promise<msg::landed> end;
    to.to->write(bytes, [&](const msg::file_refusal&) {
      to.to->finish([&](msg::landed got) { end.set_value(std::move(got)); });
    });
    return end.get_future().get();
  }

  runtime::loop_fixture loop;
  std::filesystem::path root =
      std::filesystem::temp_directory_path() / ("holdfast-room-" + std::to_string(::getpid()));
  std::shared_ptr<written_store> store = std::make_shared<written_store>();
  msg::replay_actor actor = start_store(loop.host.system(), store);
  std::shared_ptr<file_service> service;
  std::shared_ptr<holdfast::transfer::transfer> room;
};

} // namespace

TEST_CASE("what changed among the names is found, whatever the feed told") {
  written_view before;
  before.put("_files", "gone", record_of("1"), 2);
  before.put("_files", "same", record_of("2"), 3);
  before.put("_files", "other", record_of("3"), 4);
  auto now = before;
  CHECK_FALSE(names_moved(&before, now));
  now.put("profiles", "a", "{}", 5);
  CHECK_FALSE(names_moved(&before, now));
  now.remove("_files", "gone", 6);
  now.put("_files", "other", record_of("4"), 7);
  now.put("_files", "new", record_of("5"), 8);
  now.put("_bodies", to_string(blob_of("5").id), '"' + net::to_base64("5") + '"', 8);
  CHECK(names_moved(&before, now));
  const auto found = compare_names(&before, now);
  REQUIRE(found.names.size() == 3);
  CHECK(found.names[0].what.key == "gone");
  CHECK(found.names[0].gone);
  CHECK(found.names[1].what == file_table::name{"_files", "new", {8}});
  CHECK(found.names[1].blobs == std::vector<msg::blob>{blob_of("5")});
  CHECK(found.names[2].what == file_table::name{"_files", "other", {7}});
  CHECK(found.bodies == std::vector<msg::blob_id>{blob_of("5").id});
  CHECK(compare_names(nullptr, now).names.size() == 3);
  CHECK(small_body_of(now, blob_of("5").id)->bytes == "5");
  CHECK_FALSE(small_body_of(now, blob_of("4").id));
}

TEST_CASE("content is lost to a node that is alone when neither its disk nor the log has it") {
  written_view view;
  view.put("_files", "here", record_of("1"), 1);
  view.put("_files", "gone", record_of("2"), 2);
  view.put("_isos", "in the log", record_of("3"), 3);
  view.put("_bodies", to_string(blob_of("3").id), '"' + net::to_base64("3") + '"', 3);
  file_table table;
  table.read(view);
  table.note_held(blob_of("1").id);
  CHECK(names_without_content(table, view) == std::vector<std::string>{"files/gone"});
  CHECK(names_without_content(table, view, [](const msg::blob_id&) { return true; }).empty());
}

TEST_CASE("a body in the log that is not what its name says is none") {
  written_view view;
  view.put("_bodies", to_string(blob_of("right").id), '"' + net::to_base64("wrong") + '"', 1);
  CHECK_FALSE(small_body_of(view, blob_of("right").id));
}

TEST_CASE("a file that was sent is an ordinary file once it has its name, and can be read") {
  lone_room here;
  const auto kept = here.upload("one", "holdfast");
  REQUIRE_FALSE(kept.why);
  CHECK(kept.holders == std::vector<std::string>{"a"});
  here.store->change([](written_view& view) { view.put("_files", "b/c", record_of("holdfast"), 9); });
  CHECK(runtime::loop_fixture::eventually([&] { return here.loop.run(here.room->drawn(9)); }));
  std::ostringstream shown;
  shown << std::ifstream(here.root / "files/b/c").rdbuf();
  CHECK(shown.str() == "holdfast");
  CHECK(here.loop.run(here.room->handled(9)) == 9);
  const auto found = here.loop.run(here.room->open(kept.what, true));
  REQUIRE(found.from);
  std::promise<std::string> read;
  found.from->read(4, 100, [&](msg::file_piece piece) { read.set_value(std::move(piece.bytes)); });
  CHECK(read.get_future().get() == "fast");
}

TEST_CASE("a small body comes with the log, and what is missing holds back what this node says it has") {
  lone_room here;
  here.store->change([](written_view& view) {
    view.put("_files", "small", record_of("tiny"), 7);
    view.put("_bodies", to_string(blob_of("tiny").id), '"' + net::to_base64("tiny") + '"', 7);
  });
  CHECK(runtime::loop_fixture::eventually([&] { return here.loop.run(here.room->handled(7)) == 7; }));
  here.store->change(
      [](written_view& view) { view.put("_isos", "lost.iso", record_of("nobody has it"), 12); });
  CHECK(here.loop.run(here.room->handled(12)) == 11);
  CHECK(here.loop.run(here.room->status())->own.missing == 1);
}

TEST_CASE("content that somebody deleted below .holdfast counts as missing once it is asked for") {
  lone_room here;
  const auto what = here.upload("one", "holdfast").what;
  here.store->change([](written_view& view) { view.put("_files", "a", record_of("holdfast"), 9); });
  const auto state = [&] {
    boost::asio::post(here.loop.io, [&] { here.room->poke(); });
    return here.loop.run(here.room->status())->own;
  };
  REQUIRE(runtime::loop_fixture::eventually([&] { return state().names == 1; }));
  CHECK(state().missing == 0);
  const auto hex = to_string(what.id);
  REQUIRE(std::filesystem::remove(here.root / ".holdfast/blobs" / hex.substr(0, 2) / hex));
  CHECK(here.loop.run(here.room->open(what, false)).why.status == msg::outcome::not_found);
  CHECK(state().missing == 1);
  CHECK(runtime::loop_fixture::eventually([&] { // there is nobody to get it from
    (void)state();
    return here.loop.run(here.room->status())->lost == std::vector<std::string>{"files/a"};
  }));
  const auto refused = here.loop.run(here.room->open(what, false)).why;
  CHECK(refused.text.find("Upload the file again") != std::string::npos);
}

} // namespace holdfast::transfer
