// A standby that is promoted makes its log its own, and one that joins a cluster keeps it. Requirements: SYN-10, SYN-18.
#include "actors/replay/log/log_adoption.hpp"

#include "faulty_files.hpp"

#include <doctest/doctest.h>
#include <raft/codec.hpp>

#include <stdlib.h>

#include <filesystem>

using namespace holdfast;
using replay::log_disk;

namespace {

const auto standby_id = *raft::parse_node_id("11111111-2222-4333-8444-555555555555");
const auto last_active_id = *raft::parse_node_id("22222222-2222-4333-8444-555555555555");

struct standby_disk {
  standby_disk() {
    std::string pattern = (std::filesystem::temp_directory_path() / "holdfast-adopt-XXXXXX").string();
    top = mkdtemp(pattern.data());
    where = {top / "wal", top / "raft"};
  }
  ~standby_disk() { std::filesystem::remove_all(top); }
  standby_disk(const standby_disk&) = delete;
  standby_disk& operator=(const standby_disk&) = delete;

  [[nodiscard]] log_disk::opened open() const {
    replay::first_identity first;
    first.self = standby_id;
    first.cluster = *raft::parse_cluster_id("aaaaaaaa-2222-4333-8444-555555555555");
    auto result = log_disk::open(wal::posix_file_system(), where, first, {}, {});
    REQUIRE(std::holds_alternative<log_disk::opened>(result));
    return std::get<log_disk::opened>(std::move(result));
  }
  /// What a stream brought: the configuration of the active node, in its fifth term.
  void follow() const {
    auto opened = open();
    raft::persist_request request;
    request.sequence = 1;
    raft::entry entry;
    entry.term = {5};
    entry.index = {2};
    entry.kind = raft::kind_config;
    entry.payload =
        std::make_shared<const std::string>(raft::encode_config(raft::make_config({last_active_id})));
    request.entries.push_back(std::move(entry));
    REQUIRE(opened.disk->perform(request));
    REQUIRE(opened.disk->sync());
    REQUIRE(opened.disk->save_hint());
  }
  [[nodiscard]] std::string adopt() const {
    return replay::adopt_log(wal::posix_file_system(), where, {}, {}, standby_id);
  }

  std::filesystem::path top;
  replay::disk_layout where;
};

} // namespace

TEST_CASE("SYN-10 the promoted node is the only voter, in a term of its own; a repeat adds nothing") {
  const standby_disk disk;
  disk.follow();
  for (int crash = 0; crash < 2; ++crash) {
    REQUIRE(disk.adopt().empty());
    const auto opened = disk.open();
    CHECK(opened.disk->log().last_index().value == 3);
    CHECK(opened.disk->log().last_term().value == 6);
    CHECK(opened.found->state.term.value == 6);
    CHECK(opened.found->state.vote.is_nil());
    const auto members = raft::decode_config(*opened.found->log.back().payload, {});
    REQUIRE(std::holds_alternative<raft::config>(members));
    CHECK(std::get<raft::config>(members).sole_voter(standby_id));
  }
}

TEST_CASE("SYN-10 killed before any write of the adoption, the next start ends it with one entry") {
  int writes = 0;
  for (bool done = false; !done; ++writes) {
    CAPTURE(writes);
    const standby_disk disk;
    disk.follow();
    testing::faulty_files dying;
    dying.lives_for = writes;
    done = replay::adopt_log(dying, disk.where, {}, {}, standby_id).empty() && dying.lives_for > 0;
    REQUIRE(disk.adopt() == "");
    const auto opened = disk.open();
    CHECK(opened.disk->log().last_index().value == 3);
    CHECK(opened.disk->log().last_term().value >= 6);
    CHECK(opened.found->state.term.value == opened.disk->log().last_term().value);
    const auto members = raft::decode_config(*opened.found->log.back().payload, {});
    CHECK(std::get<raft::config>(members).sole_voter(standby_id));
  }
  CHECK(writes > 3);
}

TEST_CASE("SYN-18 the log of a standby goes on as that of a member, without a vote of before") {
  const standby_disk disk;
  disk.follow();
  const auto member = raft::numbered_id(1'000'001, standby_id);
  const std::string cluster = "bbbbbbbb-2222-4333-8444-555555555555";
  for (int crash = 0; crash < 2; ++crash)
    REQUIRE(
        replay::rename_node(wal::posix_file_system(), disk.where.raft, to_string(member), cluster).empty());
  replay::first_identity first;
  first.self = member;
  const auto result = log_disk::open(wal::posix_file_system(), disk.where, first, {}, {});
  REQUIRE(std::holds_alternative<log_disk::opened>(result));
  const auto& opened = std::get<log_disk::opened>(result);
  CHECK(opened.disk->log().last_index().value == 2);
  CHECK(opened.found->self == member);
  CHECK(to_string(opened.found->cluster) == cluster);
  CHECK(opened.found->state.vote.is_nil());
  CHECK_FALSE(replay::rename_node(wal::posix_file_system(), disk.where.raft, "nobody", cluster).empty());
}

TEST_CASE("a log that was always this node's own stays as it is") {
  const standby_disk disk;
  (void)disk.open();
  REQUIRE(disk.adopt().empty());
  CHECK(disk.open().disk->log().last_index().value == 1);
}
