#include "actors/transfer/tree/aside_folder.hpp"

#include <charconv>
#include <string>
#include <vector>

namespace holdfast::transfer {

namespace {

/// When that directory was made; the future when its name is no time: somebody else's is left.
std::int64_t time_in_name(const std::string& name) {
  std::int64_t out = 0;
  const auto* const end = name.data() + name.size();
  const auto read = std::from_chars(name.data(), end, out);
  return read.ec == std::errc{} && read.ptr == end ? out : INT64_MAX;
}

/// Files at and below a directory. What cannot be deleted is counted.
std::uint64_t count_or_delete(file_disk& disk, const std::string& top, bool deletes) {
  std::uint64_t left = 0;
  std::vector<std::string> directories{top};
  for (std::size_t at = 0; at < directories.size(); ++at) { // those above come first
    const auto entries = disk.entries(directories[at]);
    for (const auto& entry : entries ? *entries : std::vector<disk_entry>()) {
      auto path = directories[at] + '/' + entry.name;
      if (entry.what == disk_entry::kind::directory)
        directories.push_back(std::move(path));
      else if (!deletes || !disk.unlink(path))
        ++left;
    }
  }
  for (auto one = directories.rbegin(); deletes && one != directories.rend(); ++one)
    (void)disk.remove_directory(*one); // one that is not empty stays
  return left;
}

} // namespace

std::uint64_t look_at_aside(file_disk& disk, std::int64_t now_ms) {
  const std::string all(aside_directory);
  std::uint64_t left = 0;
  const auto entries = disk.entries(all);
  for (const auto& entry : entries ? *entries : std::vector<disk_entry>()) {
    const auto path = all + '/' + entry.name;
    if (entry.what != disk_entry::kind::directory)
      ++left;
    else
      left += count_or_delete(disk, path, time_in_name(entry.name) <= now_ms - aside_kept_ms);
  }
  return left;
}

} // namespace holdfast::transfer
