// The log's writer as a source of streams: what it hands out is what stands on the disk. Requirements: PRE-03.
#include "actors/runtime/spawn_function.hpp"
#include "log_writer_fixture.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using testing::log_writer_fixture;

namespace {

struct handed_out : log_writer_fixture {
  msg::log_source_actor source =
      caf::actor_cast<msg::log_source_actor>(caf::actor_cast<caf::strong_actor_ptr>(writer));

  msg::log_piece_ptr piece(std::uint64_t from, std::uint64_t most_bytes = 1 << 20) {
    const auto answer = world.ask<msg::log_piece_ptr>(source, msg::stream_atom::value, from, most_bytes);
    REQUIRE(answer);
    return *answer;
  }
  msg::log_digest digest(std::uint64_t index) {
    const auto answer = world.ask<msg::log_digest>(source, msg::digests_atom::value, index);
    REQUIRE(answer);
    return *answer;
  }
};

} // namespace

TEST_CASE("PRE-03 entries are handed out as they were written, with the chain value after the last one") {
  handed_out disk;
  for (const std::uint64_t index : {2, 3, 4})
    disk.append(index, raft::kind_noop, msg::byte_buffer(1000));
  const auto all = disk.piece(2);
  REQUIRE(all->entries.size() == 3);
  CHECK(all->entries.back().index.value == 4);
  CHECK(all->entries.back().payload->size() == 1000);
  CHECK(all->chain == disk.digest(4).chain);
  CHECK(disk.piece(2, 1)->entries.size() == 1); // at least one, however little may come
  CHECK(disk.piece(5)->entries.empty());
  CHECK_FALSE(disk.piece(5)->gone);
}

TEST_CASE("entries are not handed out while an order to replace them waits") {
  handed_out disk;
  for (const std::uint64_t index : {2, 3, 4})
    disk.append(index, raft::kind_noop, msg::byte_buffer(10));
  auto replace = std::make_shared<raft::persist_request>();
  replace->sequence = 100;
  replace->truncate_from = raft::index_t{3};
  caf::anon_send(disk.writer, msg::persist_atom::value, msg::persist_ptr(replace));
  CHECK(disk.piece(2)->entries.size() == 1); // asked before the writer's own order to flush
}

TEST_CASE("SYN-16 whoever watches the syncs is told what each one added, with the chain value of the disk") {
  handed_out disk;
  std::vector<msg::log_piece_ptr> told;
  const auto watcher =
      runtime::spawn_function(disk.world.system(), [&told](caf::event_based_actor*) -> caf::behavior {
        return {[&told](msg::synced_atom, std::uint64_t, const msg::log_piece_ptr& added) {
          told.push_back(added);
        }};
      });
  caf::anon_send(disk.source, msg::synced_atom::value, watcher);
  disk.append(2, raft::kind_noop, msg::byte_buffer(1000));
  REQUIRE(told.size() == 2);
  CHECK_FALSE(told[0]);
  REQUIRE(told[1]);
  CHECK(told[1]->first == 2);
  CHECK(told[1]->entries.size() == 1);
  CHECK(told[1]->chain == disk.piece(2)->chain);
  caf::anon_send_exit(watcher, caf::exit_reason::kill);
  disk.world.settle();
}

TEST_CASE("what was compacted is gone, and a base stands for it") {
  handed_out disk;
  std::uint64_t index = 2;
  for (std::uint64_t generation = 1; generation <= 4; ++generation) {
    disk.append(index++, raft::kind_noop, msg::byte_buffer(10));
    disk.cut(index++, generation);
  }
  REQUIRE(disk.digest(0).first_index > 1);
  CHECK(disk.piece(1)->gone);
  std::string file;
  for (bool more = true; more;) {
    const auto part =
        disk.world.ask<msg::base_piece_ptr>(disk.source, msg::basefile_atom::value, std::uint64_t{0},
                                            std::uint64_t{file.size()}, std::uint64_t{100});
    REQUIRE(part);
    REQUIRE_FALSE((*part)->bytes.empty());
    file += (*part)->bytes;
    more = file.size() < (*part)->file_bytes;
    if (!more)
      CHECK_FALSE(disk.piece((*part)->index + 1)->gone); // the entries go on where the base ends
  }
}
