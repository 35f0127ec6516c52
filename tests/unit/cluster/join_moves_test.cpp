// What the way into a cluster does to the disk of a pair's standby. Requirements: SYN-18.
#include "actors/cluster/enrolment/join_moves.hpp"

#include <doctest/doctest.h>

#include <stdlib.h>

#include <filesystem>
#include <fstream>

using namespace holdfast;
using namespace holdfast::cluster;

TEST_CASE("SYN-18 the log stays where it is, under the new raft id, and gets its old one back when nothing "
          "comes of it") {
  std::string pattern = (std::filesystem::temp_directory_path() / "holdfast-moves-XXXXXX").string();
  const std::filesystem::path root = mkdtemp(pattern.data());
  std::filesystem::create_directory(root / "raft");
  std::filesystem::create_directory(root / "wal");
  std::ofstream(root / "wal" / "log.1") << "entries";

  std::string now = "22222222-2222-4222-8222-222222222222";
  data_locations config;
  config.base_root = root;
  config.wal = root / "wal";
  config.rename_log = [&now](const std::string& raft_id, const std::string&) {
    now = raft_id;
    return std::string();
  };
  join_intent intent;
  intent.keeps_log = true;
  intent.backup_dir = "backup/1";
  intent.old_raft_id = now;
  intent.raft_id = "33333333-3333-4333-8333-333333333333";
  intent.cluster_id = "44444444-4444-4444-8444-444444444444";
  intent.incarnation = 1'000'001;
  intent.state.consensus_id = intent.before.consensus_id = now;

  REQUIRE(moves_in(config, intent)().empty());
  CHECK(now == intent.raft_id);
  CHECK(std::filesystem::exists(root / "wal" / "log.1"));
  CHECK_FALSE(std::filesystem::exists(root / "backup"));
  io_error error;
  const auto saved = load_join_intent(real_files(), root, error);
  REQUIRE(saved);
  CHECK(saved->phase == join_phase::waiting);
  CHECK(saved->keeps_log);
  const auto member = load_member_identity(real_files(), root);
  REQUIRE(member);
  CHECK(member->raft_id == intent.raft_id);

  REQUIRE(moves_back(config, intent)().empty());
  CHECK(now == intent.old_raft_id);
  CHECK(std::filesystem::exists(root / "wal" / "log.1"));
  CHECK_FALSE(load_join_intent(real_files(), root, error));
  std::filesystem::remove_all(root);
}
