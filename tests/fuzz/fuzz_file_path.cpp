// Paths of files from the network: whatever is accepted stays below the directory it is meant for.
#include "store/file_path.hpp"

#include "tests/fuzz/seeds.hpp"
#include "util/utf8.hpp"

#include <filesystem>
#include <string_view>

using namespace holdfast::msg;
using holdfast::fuzz::require;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view key(reinterpret_cast<const char*>(data), size);
  const auto above = directories_above(key);
  if (!path_defect(key).empty())
    return 0;
  require(!key.empty() && key.size() <= longest_file_path && valid_utf8(key));
  require(key.find('\0') == std::string_view::npos);
  const std::filesystem::path path(key);
  require(path.is_relative() && path.lexically_normal() == path);
  require(*path.begin() != ".." && *path.begin() != private_directory);
  for (const auto& directory : above)
    require(directory_defect(directory).empty() && key.starts_with(directory));
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> all;
  for (const std::string_view text :
       {std::string_view("a"), std::string_view("a/b/c.img"), std::string_view("a/../b"),
        std::string_view(".holdfast/x"), std::string_view("\xc3\xa4/./b//")})
    all.emplace_back(text.begin(), text.end());
  return all;
}
