// The tree of files goes into the backup with the rest of a node's data, and comes back (ENR-04, ENR-11).
// Requirements: ENR-05, PRE-18.
#include "nodefiles/tree_backup.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

using namespace holdfast::cluster;
namespace fs = std::filesystem;

namespace {

struct tree_folder {
  tree_folder() {
    std::string name = (fs::temp_directory_path() / "holdfast-tree-XXXXXX").string();
    path = ::mkdtemp(name.data());
    fs::create_directories(backup());
    for (const char* folder : {"files/deep", "isos", ".holdfast/blobs", ".holdfast/owners"})
      fs::create_directories(path / "tree" / folder);
    write("tree/.holdfast/blobs/ab", "old");
    fs::create_hard_link(path / "tree/.holdfast/blobs/ab", path / "tree/files/deep/a");
  }
  ~tree_folder() { fs::remove_all(path); }
  tree_folder(const tree_folder&) = delete;
  tree_folder& operator=(const tree_folder&) = delete;

  void write(const std::string& name, const std::string& text) const { std::ofstream(path / name) << text; }
  [[nodiscard]] bool has(const std::string& name) const { return fs::exists(path / name); }
  [[nodiscard]] std::string tree() const { return (path / "tree").string(); }
  [[nodiscard]] std::string backup() const { return (path / "backup/1").string(); }
  fs::path path;
};

} // namespace

TEST_CASE("ENR-04 the old names go into the backup, what they are made of stays, and both come back") {
  const tree_folder at;
  REQUIRE(put_tree_away(at.tree(), at.backup()).empty());
  CHECK(at.has("backup/1/tree/files/deep/a"));
  CHECK(fs::is_empty(at.path / "tree/files"));
  CHECK(at.has("tree/.holdfast/blobs/ab"));
  REQUIRE(put_tree_away(at.tree(), at.backup()).empty()); // a crash behind it: once more
  CHECK(at.has("backup/1/tree/files/deep/a"));

  at.write("tree/files/of-the-cluster", "new");
  REQUIRE(bring_tree_back(at.tree(), at.backup()).empty());
  CHECK(at.has("tree/files/deep/a"));
  CHECK_FALSE(at.has("tree/files/of-the-cluster"));
  REQUIRE(bring_tree_back(at.tree(), at.backup()).empty());
  CHECK(at.has("tree/files/deep/a"));
}

TEST_CASE("PRE-18 a tree that another server uses too stays where it is") {
  const tree_folder at;
  at.write("tree/.holdfast/owners/one", "");
  at.write("tree/.holdfast/owners/two", "");
  REQUIRE(put_tree_away(at.tree(), at.backup()).empty());
  CHECK(at.has("tree/files/deep/a"));
  fs::last_write_time(at.path / "tree/.holdfast/owners/two",
                      fs::file_time_type::clock::now() - std::chrono::hours(1)); // it went away
  REQUIRE(put_tree_away(at.tree(), at.backup()).empty());
  CHECK_FALSE(at.has("tree/files/deep/a"));
}
