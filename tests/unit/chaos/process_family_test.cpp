#include "tools/chaos/cluster/process_family.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fcntl.h>
#include <fstream>
#include <sys/wait.h>
#include <unistd.h>

using namespace holdfast::chaos;

namespace {

struct made_up_proc {
  std::filesystem::path path;
  made_up_proc() {
    std::string pattern = (std::filesystem::temp_directory_path() / "chaos-proc-XXXXXX").string();
    path = ::mkdtemp(pattern.data());
  }
  ~made_up_proc() { std::filesystem::remove_all(path); }
  void add(const std::string& folder, const std::string& stat) const {
    std::filesystem::create_directories(path / folder);
    std::ofstream(path / folder / "stat") << stat;
  }
};

} // namespace

TEST_CASE("a process is read from /proc, whatever its name is") {
  const auto one = parse_process("42 (a) S (b c) T 7 42 42 0 -1\n");
  REQUIRE(one);
  CHECK(one->pid == 42);
  CHECK(one->name == "a) S (b c");
  CHECK(one->state == 'T');
  CHECK(one->parent == 7);
  CHECK_FALSE(parse_process(""));
  CHECK_FALSE(parse_process("cpu  1 2 3"));
  CHECK_FALSE(parse_process("42 (name)"));
}

TEST_CASE("the family of a daemon is its keeper and the keeper's guard, and nobody else") {
  const made_up_proc proc;
  proc.add("10", "10 (holdfastd) S 1 10");
  proc.add("11", "11 (holdfast-keeper) S 10 11");
  proc.add("9", "9 (holdfast-guard) S 11 11"); // numbers start anew
  proc.add("20", "20 (holdfastd) S 1 20");
  proc.add("21", "21 (holdfast-keeper) S 20 21");
  proc.add("self", "10 (holdfastd) S 1 10");
  proc.add("30", "");
  const auto found = family_of(10, proc.path);
  REQUIRE(found.size() == 3);
  CHECK(found[0].name == "holdfastd");
  CHECK(found[1].pid == 11);
  CHECK(found[2].pid == 9);
  CHECK(family_of(30, proc.path).empty());
}

TEST_CASE("a process that ends between the opening and the reading of its file is left out") {
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0)
    ::_exit(0);
  const int opened = ::open(("/proc/" + std::to_string(child) + "/stat").c_str(), O_RDONLY | O_CLOEXEC);
  REQUIRE(opened >= 0);
  REQUIRE(::waitpid(child, nullptr, 0) == child);
  const made_up_proc proc;
  proc.add("10", "10 (holdfastd) S 1 10");
  std::filesystem::create_directory(proc.path / "11");
  // The link can still be opened, and a read fails with ESRCH.
  std::filesystem::create_symlink("/proc/self/fd/" + std::to_string(opened), proc.path / "11/stat");
  CHECK_FALSE(find_process(11, proc.path));
  CHECK(family_of(10, proc.path).size() == 1);
  ::close(opened);
}
