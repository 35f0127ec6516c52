// The way of a node's data into the backup and back, cut short anywhere (ENR-11), and the log set aside
// (WAL-07).
#include "nodefiles/damaged_log.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <sys/mount.h>
#include <vector>

using namespace holdfast::cluster;
namespace fs = std::filesystem;

namespace {

struct root_folder {
  root_folder() {
    std::string name = (fs::temp_directory_path() / "holdfast-join-XXXXXX").string();
    path = ::mkdtemp(name.data());
    wal = (path / "wal").string();
    fs::create_directories(wal);
    fs::create_directories(path / "raft");
    write("wal/log.0", "old log");
    write("raft/meta.0", "old meta");
    write("ha-state.json", "{}");
  }
  ~root_folder() { fs::remove_all(path); }

  void write(const std::string& name, const std::string& text) const { std::ofstream(path / name) << text; }
  [[nodiscard]] std::string read(const std::string& name) const {
    std::ifstream in(path / name);
    std::stringstream out;
    out << in.rdbuf();
    return out.str();
  }
  [[nodiscard]] std::string text() const { return path.string(); }
  fs::path path;
  std::string wal;
};

} // namespace

TEST_CASE("ENR-04 the backup holds log, metadata and settings; ENR-11 going back brings all of it back") {
  const root_folder root;
  REQUIRE(move_to_backup(root.text(), root.wal, "backup/1").empty());
  CHECK(root.read("backup/1/wal/log.0") == "old log");
  CHECK(root.read("backup/1/raft/meta.0") == "old meta");
  CHECK(root.read("backup/1/ha-state.json") == "{}");
  CHECK(fs::is_empty(root.path / "wal"));
  for (const char* made : {"backup", "backup/1", "backup/1/raft"})
    CHECK(fs::status(root.path / made).permissions() == fs::perms::owner_all);
  REQUIRE(move_to_backup(root.text(), root.wal, "backup/1").empty()); // a crash behind it: once more
  root.write("wal/log.0", "of the cluster");
  root.write("raft/meta.0", "of the cluster");
  root.write("raft/member.json", "of the cluster");
  REQUIRE(restore_backup(root.text(), root.wal, "backup/1").empty());
  CHECK(root.read("wal/log.0") == "old log");
  CHECK(root.read("raft/meta.0") == "old meta");
  CHECK_FALSE(fs::exists(root.path / "raft/member.json"));
  CHECK_FALSE(fs::exists(root.path / "backup/1"));
  REQUIRE(restore_backup(root.text(), root.wal, "backup/1").empty()); // once more: nothing is taken away
  CHECK(root.read("wal/log.0") == "old log");
}

TEST_CASE("ENR-11 a move that stopped half way is taken back whole") {
  const root_folder root;
  fs::create_directories(root.path / "backup/1/raft");
  fs::rename(root.path / "raft/meta.0", root.path / "backup/1/raft/meta.0");
  REQUIRE(restore_backup(root.text(), root.wal, "backup/1").empty());
  CHECK(root.read("raft/meta.0") == "old meta");
  CHECK(root.read("wal/log.0") == "old log");
}

TEST_CASE(
    "ENR-04 a log in a folder of its own goes into the backup as well, and comes back, cut short anywhere") {
  const root_folder root;
  root_folder other; // the log's own disk; /dev/shm is another file system than the root's, where it is one
  std::string name = "/dev/shm/holdfast-join-XXXXXX";
  REQUIRE(::mkdtemp(name.data()) != nullptr);
  for (const auto& wal : {other.wal, name}) {
    const auto write = [&](const char* file, const char* text) {
      std::ofstream(fs::path(wal) / file) << text;
    };
    const auto files = [&] {
      std::vector<std::string> found;
      for (const auto& entry : fs::directory_iterator(wal)) {
        if (entry.is_regular_file())
          found.push_back(entry.path().filename().string());
      }
      std::sort(found.begin(), found.end());
      return found;
    };
    write("log.0", "old");
    write("log.1", "old");
    REQUIRE(move_to_backup(root.text(), wal, "backup/1").empty());
    CHECK(files().empty());
    CHECK(fs::exists(fs::path(wal) / "backup-1") != fs::exists(root.path / "backup/1/wal"));
    write("log.0", "of the cluster");
    write("log.7", "of the cluster");
    REQUIRE(restore_backup(root.text(), wal, "backup/1").empty());
    CHECK(files() == std::vector<std::string>{"log.0", "log.1"});
    CHECK(fs::file_size(fs::path(wal) / "log.0") == 3);
    // Half of the way there, then back; a second call finds nothing to do.
    fs::create_directories(root.path / "backup/1/raft");
    fs::create_directories(fs::path(wal) / "backup-1.part");
    fs::rename(fs::path(wal) / "log.0", fs::path(wal) / "backup-1.part" / "log.0");
    for (int times = 0; times < 2; ++times) {
      REQUIRE(restore_backup(root.text(), wal, "backup/1").empty());
      CHECK(files() == std::vector<std::string>{"log.0", "log.1"});
    }
  }
  fs::remove_all(name);
}

TEST_CASE(
    "ENR-11 a power cut that kept the log's way into the backup and not that of the metadata loses nothing") {
  const root_folder root;
  fs::create_directories(root.path / "wal" /
                         "backup-1"); // on a disk of its own: nothing of it is below the root
  fs::rename(root.path / "wal/log.0", root.path / "wal/backup-1/log.0");
  for (int times = 0; times < 2; ++times) {
    REQUIRE(restore_backup(root.text(), root.wal, "backup/1").empty());
    CHECK(root.read("raft/meta.0") == "old meta");
    CHECK(root.read("wal/log.0") == "old log");
  }
}

TEST_CASE("ENR-04 two enrolments within a second have a backup each, also of a log on a disk of its own") {
  const root_folder root;
  const std::time_t now = 1'800'000'000;
  std::string disk = "/dev/shm/holdfast-join-XXXXXX";
  REQUIRE(::mkdtemp(disk.data()) != nullptr);
  for (const auto& wal : {root.wal, disk}) {
    for (const char* name :
         {"backup/20270115T080000Z", "backup/20270115T080000Z-2", "backup/20270115T080000Z-3"}) {
      std::ofstream(fs::path(wal) / "log.0") << name;
      CHECK(new_backup_dir(root.text(), wal, now) == name);
      REQUIRE(move_to_backup(root.text(), wal, name).empty());
      CHECK_FALSE(fs::exists(fs::path(wal) / "log.0"));
    }
    fs::remove_all(root.path / "backup");
  }
  const bool kept =
      fs::exists(fs::path(disk) / "backup-20270115T080000Z"); // where that is another file system
  CHECK((new_backup_dir(root.text(), disk, now) == "backup/20270115T080000Z-4") == kept);
  fs::remove_all(disk);
}

TEST_CASE("WAL-07 a damaged log is set aside, not thrown away, under a name of its own each time") {
  const root_folder root;
  std::string first;
  std::string second;
  const auto wal = (root.path / "wal").string();
  REQUIRE(set_log_aside(wal, first).empty());
  CHECK(fs::is_empty(wal));
  CHECK(fs::exists(fs::path(first) / "log.0"));
  root.write("wal/log.0", "again");
  REQUIRE(set_log_aside(wal, second).empty());
  CHECK(first != second);
  CHECK(fs::exists(fs::path(first) / "log.0"));
  std::string nothing;
  REQUIRE(set_log_aside(wal, nothing).empty());
  CHECK(nothing.empty());
}

TEST_CASE("WAL-07 a damaged log on a disk of its own is set aside on that disk") {
  const root_folder root;
  // Needs root; elsewhere the other cases have to do.
  if (::mount(root.wal.c_str(), root.wal.c_str(), nullptr, MS_BIND, nullptr) != 0)
    return;
  std::string kept;
  const auto error = set_log_aside(root.wal, kept);
  const bool moved = fs::exists(fs::path(kept) / "log.0") && !fs::exists(fs::path(root.wal) / "log.0");
  ::umount2(root.wal.c_str(), MNT_DETACH);
  CHECK(error == "");
  CHECK(moved);
}

TEST_CASE("the members beside the log are read back, and damage counts as none known") {
  const root_folder root;
  const std::vector<join_member> members{
      {"550e8400-e29b-41d4-a716-446655440000", "10.0.0.1:8093", "https://a", 7, "n1", "key"}};
  REQUIRE(save_seeds(real_files(), root.text(), members).empty());
  const auto read = load_seeds(real_files(), root.text());
  REQUIRE(read.size() == 1);
  CHECK(read.front().consensus_addr == "10.0.0.1:8093");
  CHECK(read.front().starts == 7);
  CHECK(read.front().public_key == "key"); // else a member whose log is lost could not ask for newer roots
  root.write("raft/members.json", "[{");
  CHECK(load_seeds(real_files(), root.text()).empty());
}
