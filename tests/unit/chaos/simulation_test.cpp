#include "tools/chaos/checks/administration.hpp"
#include "tools/chaos/scenario/plan.hpp"
#include "tools/chaos/scenario/scenario_parser.hpp"
#include "tools/chaos/simulation/unsynced_writes.hpp"
#include "tools/chaos/simulation/world.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <set>
#include <sstream>

namespace holdfast::chaos {

namespace {

namespace fs = std::filesystem;

/// One file of host 1, written as the preloaded library records it.
class recorded_file {
public:
  recorded_file() {
    fs::create_directories(folder_ / "disk");
    std::ofstream(path_) << "";
  }
  ~recorded_file() {
    std::error_code ignored;
    fs::remove_all(folder_, ignored);
  }
  recorded_file(const recorded_file&) = delete;
  recorded_file& operator=(const recorded_file&) = delete;

  void write(std::size_t offset, const std::string& bytes) {
    const auto before = content();
    const auto replaced = before.substr(std::min(offset, before.size()), bytes.size());
    record({simulation::write_record::kind::write, 1, inode(), offset, bytes.size(), before.size(),
            replaced.size()},
           replaced);
    std::fstream(path_, std::ios::in | std::ios::out).seekp(static_cast<std::streamoff>(offset)) << bytes;
  }
  [[nodiscard]] std::uint64_t begin_sync() const { return fs::file_size(records_); }
  void end_sync(std::uint64_t began) {
    record({simulation::write_record::kind::sync, 1, inode(), began}, "");
  }
  std::string cut_power(std::uint64_t seed, unsigned host = 1) {
    simulation::lose_unsynced_writes(records_, host, folder_ / "disk", seed);
    return content();
  }

private:
  [[nodiscard]] std::string content() const {
    std::ostringstream out;
    out << std::ifstream(path_).rdbuf();
    return out.str();
  }
  [[nodiscard]] std::uint64_t inode() const {
    struct stat file {};
    REQUIRE(::stat(path_.c_str(), &file) == 0);
    return file.st_ino;
  }
  void record(const simulation::write_record& what, const std::string& replaced) {
    std::ofstream(records_, std::ios::app).write(reinterpret_cast<const char*>(&what), sizeof what)
        << replaced;
  }

  fs::path folder_ = fs::temp_directory_path() / ("holdfast-writes-" + std::to_string(::getpid()));
  fs::path path_ = folder_ / "disk" / "file";
  fs::path records_ = folder_ / "records";
};

std::string refusal_of_statements(const std::string& statements) {
  try {
    return missing_for(parse_scenario("scenario \"s\"\n" + statements, "f"), {});
  } catch (const scenario_error& error) {
    return error.what();
  }
}

admin_operation success_of(admin_command command, unsigned member, const char* contradiction = "") {
  return {command, member, 100'000'000'000, 101'000'000'000, true, "", contradiction};
}

} // namespace

TEST_CASE("a power cut keeps what was synced, and loses all, the last or some sectors of the rest") {
  const std::string first(512, 'a');
  const std::string second(512, 'b');
  const std::string third(512, 'c');
  std::set<std::string> results;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    recorded_file file;
    file.write(0, first);
    const auto began = file.begin_sync();
    file.write(512, second); // too late for that sync
    file.end_sync(began);
    file.write(1024, third);
    CHECK(file.cut_power(seed, 2).size() == 3 * 512);
    const auto left = file.cut_power(seed);
    CHECK(left.starts_with(first));
    CHECK(file.cut_power(seed + 1) == left);
    results.insert(left);
  }
  CHECK(results.contains(first));
  CHECK(results.contains(first + second));
  CHECK(results.contains(first + std::string(512, '\0') + third));
}

TEST_CASE("a power cut restores overwritten bytes") {
  std::set<std::string> results;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    recorded_file file;
    file.write(0, "old text");
    file.end_sync(file.begin_sync());
    file.write(0, "new");
    results.insert(file.cut_power(seed));
  }
  CHECK(results == std::set<std::string>{"old text", "new text"});
}

TEST_CASE("a success without its effect is a violation, unless a concurrent command may have undone it") {
  const auto joined = success_of(admin_command::join, 2, "it is no member");
  CHECK(check_administration({success_of(admin_command::join, 2)}).empty());
  CHECK(check_administration({joined}) ==
        std::vector<std::string>{"join of member 2 succeeded at 101.000 s, but it is no member"});
  CHECK(check_administration({joined, success_of(admin_command::remove, 3)}).size() == 1);
  CHECK(check_administration({joined, success_of(admin_command::join, 2)}).size() == 1);
  auto removal = success_of(admin_command::remove, 2);
  CHECK(check_administration({joined, removal}).empty());
  removal.called = removal.finished = joined.called - 1;
  CHECK(check_administration({joined, removal}).size() == 1);
  removal.succeeded = false; // so it may take effect later
  CHECK(check_administration({joined, removal}).empty());
}

TEST_CASE("administrators and faults must fit the cluster") {
  const auto is_refused = [](const std::string& statements, const char* reason) {
    return refusal_of_statements(statements).find(reason) != std::string::npos;
  };
  CHECK(refusal_of_statements("admin clients 2 pause 1s of join rotate\n").empty());
  CHECK(is_refused("admin clients 2 pause 1s of promote\n", "cluster standby"));
  CHECK(is_refused("cluster standby members 2\nadmin clients 2 pause 1s of join\n", "in a pair"));
  CHECK(is_refused("admin clients 2 pause 1s of dance\n", "f:2:29"));
  CHECK(is_refused("swarm for 5s every 1s to 2s of power-cut\n", "disk image"));
  CHECK(is_refused("stall 1 by 1s\n", "--simulate"));
}

} // namespace holdfast::chaos
