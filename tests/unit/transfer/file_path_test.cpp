// Which paths a file may have.
// Requirements: PRE-06.
#include "store/file_path.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace holdfast::msg;

TEST_CASE("ordinary paths are good, whatever their letters") {
  for (const std::string path :
       {"a", "a/b/c.img", "A/a", "with space", "..a/b..", "...", "\xc3\xa9", "e\xcc\x81", "a/.holdfast", "-"})
    CHECK_MESSAGE(path_defect(path).empty(), path);
}

TEST_CASE("what could leave the directory, or means another file on the disk, is refused") {
  for (const std::string path : {"", "/a", "a/", "a//b", ".", "..", "../a", "a/..", "a/../b", "a/./b",
                                 ".holdfast", ".holdfast/blobs", "a\nb", "a\x7f", "\xff", "\xc0\xaf"})
    CHECK_MESSAGE(!path_defect(path).empty(), path);
  CHECK_FALSE(path_defect(std::string("a\0b", 3)).empty());
}

TEST_CASE("paths end at 1000 bytes, and each name in them at 255") {
  const std::string longest(longest_path_component, 'n');
  CHECK(path_defect(longest).empty());
  CHECK_FALSE(path_defect(longest + 'n').empty());
  const auto path = longest + '/' + longest + '/' + longest + '/';
  CHECK(path_defect(path + std::string(longest_file_path - path.size(), 'n')).empty());
  CHECK_FALSE(path_defect(path + std::string(longest_file_path - path.size() + 1, 'n')).empty());
}

TEST_CASE("no path is deeper than a request can ask for") {
  std::string path = "a";
  for (std::size_t names = 1; names < deepest_file_path; ++names)
    path += "/a";
  CHECK(path_defect(path).empty());
  CHECK(directory_defect(path + '/').empty());
  CHECK_FALSE(path_defect(path + "/a").empty());
}

TEST_CASE("directories end in a slash") {
  CHECK(directory_defect("").empty());
  CHECK(directory_defect("a/b/").empty());
  CHECK_FALSE(directory_defect("a").empty());
  CHECK_FALSE(directory_defect("/").empty());
  CHECK_FALSE(directory_defect("a//").empty());
  CHECK_FALSE(directory_defect("../").empty());
}

TEST_CASE("the directories above a path are named from the root down") {
  using names = std::vector<std::string>;
  CHECK(directories_above("a") == names{});
  CHECK(directories_above("a/") == names{});
  CHECK(directories_above("a/b/c") == names{"a/", "a/b/"});
  CHECK(directories_above("a/b/c/") == names{"a/", "a/b/"});
  CHECK(directories_above("") == names{});
}
