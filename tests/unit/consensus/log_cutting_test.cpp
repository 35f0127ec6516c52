// What an overtaken active does to its log: it gives up what it wrote alone, and keeps a whole copy of it.
#include "actors/replay/log/log_cutting.hpp"

#include "faulty_files.hpp"

#include <doctest/doctest.h>

#include <stdlib.h>

#include <filesystem>

using namespace holdfast;

namespace {

struct forked_log {
  forked_log() {
    std::string pattern = (std::filesystem::temp_directory_path() / "holdfast-cut-XXXXXX").string();
    top = mkdtemp(pattern.data());
    where = {top / "wal", top / "raft"};
    identity.self = *raft::parse_node_id("11111111-2222-4333-8444-555555555555");
    identity.cluster = *raft::parse_cluster_id("aaaaaaaa-2222-4333-8444-555555555555");
  }
  ~forked_log() { std::filesystem::remove_all(top); }
  forked_log(const forked_log&) = delete;
  forked_log& operator=(const forked_log&) = delete;

  [[nodiscard]] std::unique_ptr<replay::log_disk> open(const std::string& wal) const {
    auto result = replay::log_disk::open(wal::posix_file_system(), {wal, where.raft}, identity, {}, {});
    auto* opened = std::get_if<replay::log_disk::opened>(&result);
    REQUIRE(opened != nullptr);
    return std::move(opened->disk);
  }
  /// Entry 1 is the founder's. The last one ends a generation where `cut` says so.
  void write_up_to(std::uint64_t last, bool cut = false) const {
    const auto disk = open(where.wal);
    raft::persist_request request;
    request.sequence = 1;
    for (auto index = disk->log().last_index().value + 1; index <= last; ++index) {
      const auto kind = cut && index == last ? msg::entry_kind::compact : msg::entry_kind::command;
      request.entries.push_back(
          {{1}, {index}, static_cast<std::uint8_t>(kind), std::make_shared<const std::string>("x")});
    }
    REQUIRE(disk->perform(request));
    REQUIRE(disk->sync());
    REQUIRE(disk->save_hint());
  }
  /// Of the state at the last cut.
  void write_base() const {
    const auto disk = open(where.wal);
    const auto cuts = disk->log().pending_cuts();
    REQUIRE(cuts.size() == 1);
    auto writer = disk->log().begin_base(cuts.front().gen);
    REQUIRE(writer);
    REQUIRE((*writer)->finish());
    REQUIRE(disk->log().commit_base(std::move(*writer)));
  }
  [[nodiscard]] std::string cut_after(std::uint64_t index) const {
    return replay::cut_log(wal::posix_file_system(), where, {}, index, top / "aside");
  }
  [[nodiscard]] std::uint64_t end_of(const std::string& wal) const {
    auto log = wal::log::open(wal::posix_file_system(), wal, {}, {});
    REQUIRE(log);
    return log->instance->last_index().value;
  }
  std::filesystem::path top;
  replay::disk_layout where;
  replay::first_identity identity;
};

} // namespace

TEST_CASE("C-11 a cut log ends at the fork, and its copy holds what was given up") {
  const forked_log node;
  node.write_up_to(9);
  REQUIRE(node.cut_after(5).empty());
  CHECK(node.open(node.where.wal)->log().last_index().value == 5);
  CHECK(node.end_of(node.top / "aside") == 9);
}

TEST_CASE("cutting again after a crash changes nothing") {
  const forked_log node;
  node.write_up_to(9);
  REQUIRE(node.cut_after(5).empty());
  REQUIRE(node.cut_after(5).empty());
  CHECK(node.end_of(node.where.wal) == 5);
  CHECK(node.end_of(node.top / "aside") == 9);
}

TEST_CASE("where the newest base covers more than the fork, the log becomes empty and waits for a base") {
  const forked_log node;
  node.write_up_to(6, true);
  node.write_base();
  node.write_up_to(9);
  REQUIRE(node.cut_after(4).empty());
  CHECK(node.open(node.where.wal)->log().last_index().value == 0); // and it founds no cluster of its own
  CHECK(node.end_of(node.top / "aside") == 9);
}

TEST_CASE(
    "C-11 killed before any write of the copy or the cut, the next start ends both, and the copy is whole") {
  for (const bool behind_base : {false, true}) {
    int writes = 0;
    for (bool done = false; !done; ++writes) {
      CAPTURE(behind_base);
      CAPTURE(writes);
      const forked_log node;
      node.write_up_to(6, behind_base);
      if (behind_base)
        node.write_base();
      node.write_up_to(9);
      testing::faulty_files dying;
      dying.lives_for = writes;
      done = replay::cut_log(dying, node.where, {}, 4, node.top / "aside").empty() && dying.lives_for > 0;
      REQUIRE(node.cut_after(4) == "");
      CHECK(node.open(node.where.wal)->log().last_index().value == (behind_base ? 0 : 4));
      CHECK(node.end_of(node.top / "aside") == 9);
    }
    CHECK(writes > 5);
  }
}
