// The folders below the base root and who may enter them, and the memory that the daemon may use.
// Requirements: B-10, PRE-18.
#include "tools/holdfastd/base_root.hpp"
#include "util/process_limits.hpp"

#include <doctest/doctest.h>

#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

using namespace holdfast::daemon;

namespace {

struct scratch {
  scratch() {
    std::string name = std::filesystem::temp_directory_path() / "base-root-XXXXXX";
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }
  ~scratch() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  scratch(const scratch&) = delete;
  scratch& operator=(const scratch&) = delete;
  std::string path;
};

struct umask_for_now {
  explicit umask_for_now(mode_t mask) : before(::umask(mask)) {}
  ~umask_for_now() { ::umask(before); }
  umask_for_now(const umask_for_now&) = delete;
  umask_for_now& operator=(const umask_for_now&) = delete;
  mode_t before;
};

unsigned mode_of(const std::string& path) {
  struct stat found = {};
  REQUIRE(::stat(path.c_str(), &found) == 0);
  return found.st_mode & 07777U;
}

} // namespace

TEST_CASE("B-10 other programs can read the tree of files and nothing else, whatever the umask") {
  const scratch place;
  const umask_for_now strict(0077);
  settings from;
  from.base_root = place.path + "/node";
  const auto layout = layout_of(from);
  REQUIRE(create_layout(layout).empty());
  CHECK(mode_of(layout.root) == 0751);
  for (const char* open : {"/tftpboot", "/tftpboot/files", "/tftpboot/isos"})
    CHECK(mode_of(layout.root + open) == 0755);
  for (const char* closed :
       {"/wal", "/raft", "/secrets", "/job-logs", "/plugins", "/replace", "/runner", "/saas-content", "/ux"})
    CHECK(mode_of(layout.root + closed) == 0700);
}

TEST_CASE("B-10 a folder keeps the mode that its operator gave it, but not the one of earlier releases") {
  const scratch place;
  settings from;
  from.base_root = place.path + "/node";
  const auto layout = layout_of(from);
  REQUIRE(create_layout(layout).empty());
  REQUIRE(::chmod(layout.root.c_str(), 0700) == 0);
  REQUIRE(::chmod(layout.tftpboot.c_str(), 0750) == 0);
  REQUIRE(create_layout(layout).empty());
  CHECK(mode_of(layout.root) == 0700);
  CHECK(mode_of(layout.tftpboot) == 0755);
}

TEST_CASE("files and plugins may be on disks of their own") {
  const scratch place;
  settings from;
  from.base_root = place.path + "/node";
  from.file_root = place.path + "/big/disk/files";
  from.plugin_root = place.path + "/programs";
  const auto layout = layout_of(from);
  REQUIRE(create_layout(layout).empty());
  CHECK(std::filesystem::is_directory(place.path + "/big/disk/files/isos"));
  CHECK(std::filesystem::is_directory(place.path + "/programs"));
  CHECK_FALSE(std::filesystem::exists(layout.root + "/tftpboot"));
  CHECK_FALSE(std::filesystem::exists(layout.root + "/plugins"));
}

TEST_CASE("the memory that the daemon may use is the lowest limit of its cgroup and those above") {
  const scratch root;
  const std::filesystem::path top = root.path;
  const auto host = holdfast::util::usable_memory(top);
  CHECK(host > 5000);
  std::filesystem::create_directories(top / "proc/self");
  std::filesystem::create_directories(top / "sys/fs/cgroup/slice/unit");
  std::ofstream(top / "proc/self/cgroup") << "1:name=systemd:/other\n0::/slice/unit\n";
  std::ofstream(top / "sys/fs/cgroup/slice/unit/memory.max") << "max\n";
  CHECK(holdfast::util::usable_memory(top) == host);
  std::ofstream(top / "sys/fs/cgroup/slice/memory.max") << "5000\n";
  CHECK(holdfast::util::usable_memory(top) == 5000);
  std::ofstream(top / "proc/meminfo") << "MemTotal:       4 kB\nMemFree: 1 kB\n";
  CHECK(holdfast::util::usable_memory(top) == 4096);
  std::filesystem::create_directories(top / "sys/fs/cgroup/memory");
  std::ofstream(top / "proc/self/cgroup", std::ios::app) << "4:memory:/\n";
  std::ofstream(top / "sys/fs/cgroup/memory/memory.stat") << "cache 7\nhierarchical_memory_limit 3000\n";
  CHECK(holdfast::util::usable_memory(top) == 3000);

  const auto cores = holdfast::util::usable_cores(top);
  std::ofstream(top / "sys/fs/cgroup/slice/unit/cpu.max") << "max 100000\n";
  CHECK(holdfast::util::usable_cores(top) == cores);
  std::ofstream(top / "sys/fs/cgroup/slice/cpu.max") << "50000 100000\n";
  CHECK(holdfast::util::usable_cores(top) == 1);
}
