// ha diverged: what an overtaken active wrote alone is listed, and comes back where nobody has changed it since.
#include "nodefiles/diverged_file.hpp"
#include "tests/unit/cli/cli_world.hpp"

#include <filesystem>
#include <fstream>

#include <unistd.h>

namespace holdfast::cli {
using namespace holdfast::cli::test;

namespace {

constexpr std::uint64_t first_lost = 100;

/// A base root whose diverged/ holds one file.
struct diverged_root {
  diverged_root() {
    std::filesystem::create_directories(top / "diverged");
    std::ofstream{file} << standby::to_line({{3, "node-a"}, first_lost, 120, "node-b"}) << lines
                        << standby::last_line(2);
  }
  ~diverged_root() { std::filesystem::remove_all(top); }
  diverged_root(const diverged_root&) = delete;
  diverged_root& operator=(const diverged_root&) = delete;

  static std::string change(std::uint64_t index, const std::string& key, std::uint64_t replaced,
                            std::optional<std::string> object) {
    msg::transaction tx;
    const bool created = replaced == 0;
    tx.preconditions = {
        {"profiles", key, created ? msg::expectation::absent : msg::expectation::revision, {replaced}}};
    tx.mutations = {{"profiles", key, std::move(object)}};
    std::uint64_t hidden = 0;
    return standby::to_lines(index, tx, hidden);
  }

  std::string lines = change(101, "new", 0, R"({"Name":"new","Note":1})") +
                      change(102, "old", 50, R"({"Name":"old","Note":2})") +
                      change(103, "both", 51, R"({"Name":"both","Note":3})") +
                      change(104, "new", 101, R"({"Name":"new","Note":4})") +
                      change(105, "going", 52, std::nullopt) + change(106, "gone", 53, R"({"Name":"gone"})");
  std::filesystem::path top =
      std::filesystem::temp_directory_path() / ("holdfast-diverged-" + std::to_string(::getpid()));
  std::string file = (top / "diverged/20261224T000000Z-epoch-3.jsonl").string();
};

reply object_at(const std::string& revision, const std::string& json) {
  return {200, {{"etag", '"' + revision + '"'}}, json};
}

} // namespace

TEST_CASE("C-11 the files and the changes in them are listed without a server") {
  const diverged_root root;
  const auto files = cli::test::cli({"ha", "diverged", "--base-root", root.top.string()});
  CHECK(files.code == 0);
  CHECK(files.out.find(root.file) != std::string::npos);
  const auto changes = cli::test::cli({"ha", "diverged", root.file});
  CHECK(changes.code == 0);
  CHECK(changes.out.find("deleted") != std::string::npos);
  CHECK(changes.seen.empty());
}

TEST_CASE("C-11 --apply writes the last state of each object again, unless the other side has touched it") {
  const diverged_root root;
  const auto done =
      cli::test::cli({"ha", "diverged", root.file, "--apply"},
                     {{"GET /api/v3/profiles/new", {404, {}, "{}"}},
                      {R"(POST /api/v3/profiles {"Name":"new","Note":4})", {201, {}, "{}"}},
                      {"GET /api/v3/profiles/old", object_at("50", R"({"Name":"old","Note":0})")},
                      {R"(PATCH /api/v3/profiles/old [{"op":"test","path":"/Note","from":"","value":0},)"
                       R"({"op":"replace","path":"/Note","from":"","value":2}])",
                       {200, {}, "{}"}},
                      {"GET /api/v3/profiles/both", object_at("107", R"({"Name":"both","Note":9})")},
                      {"GET /api/v3/profiles/going", object_at("52", R"({"Name":"going"})")},
                      {"DELETE /api/v3/profiles/going ", {200, {}, "{}"}},
                      {"GET /api/v3/profiles/gone", {404, {}, "{}"}}});
  CHECK(done.code == 0);
  CHECK(done.out.find("kept as it is") != std::string::npos);
  CHECK(done.out.find("left out") != std::string::npos);
}

} // namespace holdfast::cli
