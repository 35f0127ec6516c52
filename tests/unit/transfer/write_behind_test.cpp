// The disk is waited for behind the writer of a body, and no failure of it is lost on the way.
// Requirements: PRE-05, PRE-07.
#include "actors/transfer/blobs/write_behind.hpp"

#include "actors/transfer/blobs/blob_area.hpp"
#include "blobs_fakes.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <future>
#include <thread>

namespace holdfast::transfer {

namespace {

constexpr std::uint64_t behind_mib = std::uint64_t{1} << 20;

/// Counts what it is asked. As with Linux, one call alone hears of a lost page.
struct counting_file final : wal::file {
  std::uint64_t written_out = 0;
  int syncs = 0;
  bool loses_a_page = false;
  std::function<void()> during_sync;

  wal::status verdict() {
    return std::exchange(loses_a_page, false) ? wal::error{wal::error_kind::io, EIO, "a page is lost"}
                                              : wal::status();
  }
  wal::result<std::size_t> read_at(std::uint64_t, std::span<std::byte>) override { return std::size_t{0}; }
  wal::status write_at(std::uint64_t, wal::byte_view) override { return {}; }
  wal::status truncate(std::uint64_t) override { return {}; }
  wal::status write_out(std::uint64_t offset, std::uint64_t length) override {
    written_out = offset + length;
    return verdict();
  }
  wal::status sync() override {
    ++syncs;
    if (during_sync)
      during_sync();
    return verdict();
  }
  wal::result<std::uint64_t> size() override { return std::uint64_t{0}; }
};

/// Another thread that works when the test says so.
struct later_work {
  std::deque<std::function<void()>> waiting;

  run_aside door() {
    return [this](std::function<void()> work) { waiting.push_back(std::move(work)); };
  }
  void run_all() {
    for (; !waiting.empty(); waiting.pop_front())
      waiting.front()();
  }
};

struct behind_world {
  later_work aside;
  std::shared_ptr<counting_file> file = std::make_shared<counting_file>();
  std::shared_ptr<write_behind> behind = std::make_shared<write_behind>(0, aside.door());

  behind_world() { behind->use(file); }
  std::uint64_t durable_at(std::uint64_t length) const {
    const auto synced = behind->grew(length);
    REQUIRE(synced);
    return *synced;
  }
  /// The disk keeps up until one step before the first sync is due.
  void come_near_a_sync() {
    for (auto length = behind_mib; length < write_behind::sync_step; length += behind_mib) {
      CHECK(durable_at(length) == 0);
      aside.run_all();
    }
  }
};

struct area_behind {
  later_work aside;
  crash_disk disk;
  std::unique_ptr<blob_store> area =
      open_blob_area(disk, {0, [] { return std::int64_t{1'700'000'000'000}; }, nullptr, aside.door()});

  std::unique_ptr<part_writer> begin(const std::string& id, bool one_of_many = false) const {
    part_facts facts;
    facts.id = id;
    facts.one_of_many = one_of_many;
    auto writer = area->receive(facts);
    REQUIRE(writer);
    return std::move(*writer);
  }
  void write(part_writer& to, int pieces) {
    const std::string piece(behind_mib, 'x');
    for (int i = 0; i < pieces; ++i) {
      REQUIRE(to.write(piece));
      aside.run_all();
    }
  }
};

} // namespace

TEST_CASE("PRE-05: the writer of a body does not wait for the disk until it is 16 MiB ahead") {
  behind_world world;
  CHECK(world.durable_at(15 * behind_mib) == 0);
  CHECK(world.file->written_out == 0);
  CHECK(world.aside.waiting.size() == 1);
  CHECK(world.durable_at(20 * behind_mib) == 0);
  CHECK(world.file->written_out == 5 * behind_mib);
  CHECK(world.aside.waiting.size() == 1);
  world.aside.run_all();
  CHECK(world.file->written_out == 20 * behind_mib);
  CHECK(world.file->syncs == 0);
}

TEST_CASE("PRE-07: a writer goes on during a sync, and what it adds then does not count as durable") {
  behind_world world;
  world.come_near_a_sync();
  const auto due = write_behind::sync_step;
  CHECK(world.durable_at(due) == 0);
  std::promise<void> began;
  std::promise<void> may_end;
  world.file->during_sync = [&] {
    began.set_value();
    may_end.get_future().wait();
  };
  std::thread disk([&] { world.aside.run_all(); });
  began.get_future().wait();
  const auto meanwhile = world.behind->grew(due + 100);
  may_end.set_value();
  disk.join();
  REQUIRE(meanwhile);
  CHECK(*meanwhile == 0);
  CHECK(world.durable_at(due + 200) == due);
}

TEST_CASE("PRE-07: a page that was lost behind the writer fails every later call, on a new open file too") {
  behind_world world;
  SUBCASE("while it was written out") {
    CHECK(world.durable_at(behind_mib) == 0);
    world.file->loses_a_page = true;
  }
  SUBCASE("while it was synced") {
    world.come_near_a_sync();
    CHECK(world.durable_at(write_behind::sync_step) == 0);
    world.file->during_sync = [&] { world.file->loses_a_page = true; };
  }
  world.aside.run_all();
  const auto again = std::make_shared<counting_file>();
  world.behind->use(again);
  CHECK_FALSE(world.behind->sync());
  CHECK_FALSE(world.behind->grew(40 * behind_mib));
  world.aside.run_all();
  CHECK(again->syncs == 0);
}

TEST_CASE("PRE-05: a sync gives the disk what waits in steps, not all at once") {
  behind_world world;
  CHECK(world.durable_at(10 * behind_mib + 5) == 0);
  world.file->during_sync = [&] { CHECK(world.file->written_out == 10 * behind_mib); };
  CHECK(world.behind->sync());
  CHECK(world.durable_at(10 * behind_mib + 6) == 10 * behind_mib + 5);
}

TEST_CASE("a step that waits for its thread does nothing once the file is closed") {
  behind_world world;
  CHECK(world.durable_at(4 * behind_mib) == 0);
  world.behind->use(nullptr);
  CHECK(world.file.use_count() == 1);
  world.behind.reset();
  world.aside.run_all();
  CHECK(world.file->written_out == 0);
}

TEST_CASE("PRE-07: the facts of an upload tell what was synced behind its writer") {
  area_behind world;
  const auto writer = world.begin("upload");
  world.write(*writer, 40);
  CHECK(writer->synced() == write_behind::sync_step);
  const auto facts = parse_part_facts(world.disk.content(".holdfast/in/upload.json"));
  REQUIRE(facts);
  CHECK(facts->wish.offset == write_behind::sync_step);
}

TEST_CASE("a long upload, and what a member copies while it catches up, do not stay in the page cache") {
  area_behind world;
  const auto upload = world.begin("upload");
  world.write(*upload, 64);
  CHECK(world.disk.dropped.empty());
  world.write(*upload, 3);
  REQUIRE(upload->finish());
  CHECK(world.disk.dropped.at(".holdfast/in/upload.part") == 3 * behind_mib);

  const auto copy = world.begin("copy", true);
  REQUIRE(copy->write("copied"));
  REQUIRE(copy->finish());
  CHECK(world.disk.dropped.at(".holdfast/in/copy.part") == 6);
}

} // namespace holdfast::transfer
