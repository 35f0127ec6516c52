// Backups of earlier lives (ENR-04): none stays without a reason, and no clock decides.
#include "nodefiles/join_file.hpp"
#include "nodefiles/old_backups.hpp"

#include <doctest/doctest.h>
#include <wal/meta_pair.hpp>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

using namespace holdfast;
using namespace holdfast::cluster;
namespace fs = std::filesystem;

namespace {

const std::string here = "11111111-1111-4111-8111-111111111111";
const std::string elsewhere = "22222222-2222-4222-8222-222222222222";

struct node_folder {
  node_folder() {
    std::string name = (fs::temp_directory_path() / "holdfast-backups-XXXXXX").string();
    path = ::mkdtemp(name.data());
    fs::create_directories(path / "wal");
  }
  ~node_folder() { fs::remove_all(path); }

  /// A life of this node in that cluster, which goes into a backup.
  void live_and_leave(const std::string& cluster, const std::string& backup) const {
    fs::create_directories(path / "raft");
    wal::meta_pair pair(wal::posix_file_system(), (path / "raft").string());
    REQUIRE(pair.load().ok());
    wal::meta meta;
    meta.cluster_id = cluster;
    REQUIRE(pair.save(meta).ok());
    std::ofstream(path / "wal/log.0") << std::string(1000, 'x');
    REQUIRE(move_to_backup(path.string(), wal(), "backup/" + backup).empty());
  }
  [[nodiscard]] std::string wal() const { return (path / "wal").string(); }
  [[nodiscard]] bool has(const std::string& backup) const { return fs::exists(path / "backup" / backup); }
  [[nodiscard]] backups_left sweep(bool votes = true, bool another_day = false) const {
    auto left = sweep_backups({path.string(), wal(), here, votes, another_day});
    CHECK(left.error == "");
    return left;
  }
  fs::path path;
};

} // namespace

TEST_CASE("ENR-04 a backup of the member's own cluster goes, and of others all but the newest") {
  CHECK(spent_backups({{"1", here}, {"2", here}}, here) == std::vector<std::string>{"2", "1"});
  CHECK(spent_backups({{"1", elsewhere}, {"2", elsewhere}, {"3", here}}, here) ==
        std::vector<std::string>{"3", "1"});
  CHECK(spent_backups({{"1", elsewhere, 29}}, here).empty());
  CHECK(spent_backups({{"1", elsewhere, 30}}, here).size() == 1);
  // Made after the clock had gone back a year: it is the newer one, for no member ran beside it for long.
  CHECK(spent_backups({{"2025", elsewhere, 0}, {"2026", elsewhere, 3}}, here) ==
        std::vector<std::string>{"2026"});
  CHECK(spent_backups({{"1", "", 0}}, here).empty()); // metadata that cannot be read: it may be anybody's
  CHECK(spent_backups({{"1", "", 0, true}}, here).size() == 1);
}

TEST_CASE("ENR-04 twenty enrolments leave one backup, of the data from before the first") {
  const node_folder node;
  node.live_and_leave(elsewhere, "20261201T000000Z");
  for (int time = 10; time < 30; ++time) {
    const auto name = "202612" + std::to_string(time) + "T000000Z";
    node.live_and_leave(here, name);
    CHECK(node.sweep(false).bytes > 2000); // not before it votes
    CHECK(node.has(name));
    const auto left = node.sweep();
    CHECK_FALSE(node.has(name));
    CHECK(left.bytes > 1000);
    CHECK(left.bytes < 3000);
  }
  CHECK(node.has("20261201T000000Z"));
}

TEST_CASE("ENR-04 a backup goes after thirty days of a running member, whatever the clock says") {
  const node_folder node;
  node.live_and_leave(elsewhere, "19700101T000000Z");
  for (std::uint64_t day = 0; day < backup_days; ++day) {
    (void)node.sweep(true, true);
    REQUIRE(node.has("19700101T000000Z"));
    (void)node.sweep(true, false); // a start in between counts no day
  }
  CHECK(node.sweep().bytes == 0);
  CHECK_FALSE(node.has("19700101T000000Z"));
}

TEST_CASE("ENR-04 a deletion that was cut short is finished, and a log on a disk of its own goes too") {
  const node_folder node;
  fs::create_directories(node.path / "backup/20261201T000000Z/raft"); // its log and metadata are gone
  node.live_and_leave(here, "20261202T000000Z");
  const auto kept = node.path / "wal/backup-20261202T000000Z"; // as on another file system
  fs::rename(node.path / "backup/20261202T000000Z/wal", kept);
  CHECK(node.sweep(false).bytes > 1000);
  CHECK(node.sweep().bytes == 0);
  CHECK_FALSE(fs::exists(kept));
  CHECK(fs::is_empty(node.path / "backup"));
}
