// Which paths a file may have. A path is bytes: case is not folded and Unicode is not normalised. The API refuses others
// before it reads a body, and `transfer` never touches the disk for them. Pure; any thread; fuzzed.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

inline constexpr std::size_t longest_file_path = 1000;
inline constexpr std::size_t longest_path_component = 255;
/// Names in a path. A request for a deeper one finds no route (actors/api/http/router.cpp), not even to delete the file.
inline constexpr std::size_t deepest_file_path = 60;
/// Hard links share one mtime. Up to this size each name in the tree has its own, at the cost of a copy. Larger content is stored
/// once, with the time of its newest name.
inline constexpr std::size_t largest_separate_copy = std::size_t{1} << 20;
/// Directory of `transfer` beside the files, closed to other users.
inline constexpr std::string_view private_directory = ".holdfast";
/// Directory among the ISOs that only the server writes. It holds one directory of extracted files for each digest.
inline constexpr std::string_view unpacked_directory = ".holdfast-unpacked/";
/// The records that describe those files (subprojects/rebar/include/rebar/boot/images.hpp).
inline constexpr std::string_view unpacked_prefix = "_unpacked";
inline constexpr std::string_view layouts_prefix = "_layouts";
/// True for that directory and what it holds. `prefix` is that of the store.
[[nodiscard]] constexpr bool is_unpacked_name(std::string_view prefix, std::string_view key) {
  return prefix == "_isos" && (key.starts_with(unpacked_directory) ||
                               key == unpacked_directory.substr(0, unpacked_directory.size() - 1));
}
/// Stands in the folder of plugin providers, and names those that came from clients. Whoever runs programs as root keeps
/// away from a folder that has it.
inline constexpr const char* plugin_list_file = ".holdfast-list";

/// What is wrong with the key of a file: a path without a leading slash. Empty: nothing. Refused are NUL and control
/// characters, bad UTF-8, empty components, "." and "..", private_directory in front, what is too long or too deep, a
/// slash at the end.
[[nodiscard]] std::string path_defect(std::string_view key);
/// The same of a directory's key, which ends in a slash. "" is the root, and good.
[[nodiscard]] std::string directory_defect(std::string_view key);

/// Keys of the directories that a file or directory stands in, from the root down: "a/b/c" → "a/", "a/b/".
[[nodiscard]] std::vector<std::string> directories_above(std::string_view key);

} // namespace holdfast::msg
