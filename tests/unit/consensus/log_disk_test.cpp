// What a start concludes from a log and metadata that are incomplete, damaged or copied.
#include "actors/replay/log/log_disk.hpp"

#include <doctest/doctest.h>
#include <raft/codec.hpp>

#include <stdlib.h>

#include <filesystem>
#include <fstream>

using namespace holdfast;
using replay::log_disk;
namespace fs = std::filesystem;

namespace {

const auto self = *raft::parse_node_id("11111111-2222-4333-8444-555555555555");
const auto other = *raft::parse_node_id("22222222-2222-4333-8444-555555555555");
const auto cluster = *raft::parse_cluster_id("aaaaaaaa-2222-4333-8444-555555555555");

struct node_files {
  node_files() {
    std::string pattern = (fs::temp_directory_path() / "holdfast-disk-XXXXXX").string();
    top = mkdtemp(pattern.data());
    where = {top / "wal", top / "raft"};
  }
  ~node_files() { fs::remove_all(top); }
  node_files(const node_files&) = delete;
  node_files& operator=(const node_files&) = delete;

  [[nodiscard]] std::variant<log_disk::opened, replay::disk_refusal> open(bool votes_again = false) const {
    return log_disk::open(wal::posix_file_system(), where, {self, cluster, true, false, votes_again}, {}, {});
  }
  [[nodiscard]] log_disk::opened must_open(bool votes_again = false) const {
    auto result = open(votes_again);
    REQUIRE(std::holds_alternative<log_disk::opened>(result));
    return std::get<log_disk::opened>(std::move(result));
  }
  /// Entry 2 of the founder's log: somebody else votes, too.
  void take_in_another() const {
    auto opened = must_open();
    raft::persist_request request;
    request.sequence = 1;
    request.entries.push_back(
        {{1},
         {2},
         raft::kind_config,
         std::make_shared<const std::string>(raft::encode_config(raft::make_config({self, other})))});
    REQUIRE(opened.disk->perform(request));
    REQUIRE(opened.disk->sync());
    REQUIRE(opened.disk->save_hint());
  }
  void flip(const char* name, int offset) const {
    std::fstream file(fs::path(where.wal) / name, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(offset);
    const auto byte = static_cast<char>(file.get() ^ 1);
    file.seekp(offset);
    file.put(byte);
  }
  fs::path top;
  replay::disk_layout where;
};

void note_state(log_disk& disk, bool recovering) {
  static std::uint64_t sequence = 100;
  raft::persist_request request;
  request.sequence = ++sequence;
  request.state = raft::hard_state{{2}, {}, recovering};
  REQUIRE(disk.perform(request));
}

} // namespace

TEST_CASE("a member without its votes and identity does not begin beside the log of its cluster") {
  const node_files files;
  files.take_in_another();
  fs::remove_all(files.where.raft);
  for (int start = 0; start < 2; ++start) { // the first refusal leaves nothing that the second would believe
    const auto result = files.open();
    const auto* refused = std::get_if<replay::disk_refusal>(&result);
    REQUIRE(refused != nullptr);
    CHECK(refused->code == msg::exit_code::state_damaged);
    CHECK_FALSE(refused->others_can_help);
    CHECK(refused->advice.find("enroll it again") != std::string::npos);
  }
}

TEST_CASE("a node that was always alone goes on without its old votes") {
  const node_files files;
  (void)files.must_open();
  fs::remove_all(files.where.raft);
  const auto opened = files.must_open();
  CHECK_FALSE(opened.found->state.recovering);
  CHECK(opened.found->log.size() == 1);
}

TEST_CASE("WAL-07 rot in the founder's first entries is for the other members to mend") {
  const node_files files;
  files.take_in_another();
  files.flip("log.0", 60);
  const auto result = files.open();
  const auto* refused = std::get_if<replay::disk_refusal>(&result);
  REQUIRE(refused != nullptr);
  CHECK(refused->others_can_help);
}

TEST_CASE("a member on a copied disk recovers until a leader found its log equal, also over restarts") {
  const node_files files;
  files.take_in_another();
  CHECK_FALSE(files.must_open().found->state.recovering);
  CHECK(replay::mark_copied(wal::posix_file_system(), files.where.raft).empty());
  CHECK(files.must_open().found->state.recovering);
  {
    auto opened = files.must_open();
    CHECK(opened.found->state.recovering);
    note_state(*opened.disk, true); // a new term alone changes nothing
  }
  CHECK(replay::read_identity(wal::posix_file_system(), files.where.raft).copied);
  {
    auto opened = files.must_open();
    CHECK(opened.found->state.recovering);
    note_state(*opened.disk, false);
  }
  CHECK_FALSE(files.must_open().found->state.recovering);
  CHECK_FALSE(replay::read_identity(wal::posix_file_system(), files.where.raft).copied);
}

TEST_CASE("copies that vote again: a copied disk does, one that also lost entries does not") {
  const node_files files;
  files.take_in_another();
  CHECK(replay::mark_copied(wal::posix_file_system(), files.where.raft).empty());
  CHECK_FALSE(files.must_open(true).found->state.recovering);
  CHECK_FALSE(files.must_open().found->state.recovering);
  {
    auto opened = files.must_open();
    note_state(*opened.disk, true);
  }
  CHECK(replay::mark_copied(wal::posix_file_system(), files.where.raft).empty());
  CHECK_FALSE(replay::read_identity(wal::posix_file_system(), files.where.raft).copied);
  CHECK(files.must_open(true).found->state.recovering);
}
