#include "actors/transfer/tree/strangers.hpp"

#include "store/file_path.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

namespace {

constexpr auto step_of_file_times = std::chrono::seconds(1);

bool can_have_name(const msg::object_view& view, const std::string& path) {
  const auto name = name_of_path(path);
  return !name.prefix.empty() && msg::path_defect(name.key).empty() && !view.get(name.prefix, name.key);
}

} // namespace

tree_name name_of_path(std::string_view path) {
  const auto slash = path.find('/');
  const auto prefix = msg::store_prefix(path.substr(0, slash));
  if (slash == std::string_view::npos || tree_path(prefix, "").empty())
    return {};
  return {std::string(prefix), std::string(path.substr(slash + 1))};
}

bool stranger_finder::is_to_be_listed(const std::string& path, std::int64_t time, time_point now) {
  const auto [at, fresh] = seen_.try_emplace(path);
  auto& seen = at->second;
  if (fresh || seen.time != time) {
    seen.time = time;
    seen.since = now;
    return true;
  }
  return seen.strangers || seen.listed - seen.since < step_of_file_times;
}

std::vector<present_path> stranger_finder::find(file_disk& disk, blob_store& blobs,
                                                const msg::object_view& view, const std::string& path,
                                                time_point now) {
  tree_reader reader(disk, blobs, view);
  std::vector<present_path> out;
  const auto take = [&](std::string where, const disk_entry& entry) {
    if (can_have_name(view, where))
      out.push_back({std::move(where), entry, false});
  };
  std::vector<std::string> directories;
  if (path.empty()) {
    directories = {tree_path(msg::files_prefix, ""), tree_path(msg::isos_prefix, "")};
  } else {
    directories = {path};
    if (const auto one = disk.look(path);
        one && one->what == disk_entry::kind::file && !reader.identify(path, *one).ours)
      take(path, *one);
  }
  while (!directories.empty()) {
    const auto directory = std::move(directories.back());
    directories.pop_back();
    const auto here = disk.look(directory);
    if (!here || here->what != disk_entry::kind::directory) {
      seen_.erase(directory);
      continue;
    }
    if (is_to_be_listed(directory, here->mtime_ns, now)) {
      auto& seen = seen_[directory];
      seen.listed = now;
      seen.strangers = false;
      seen.directories.clear();
      const auto entries = disk.entries(directory);
      for (const auto& entry : entries ? *entries : std::vector<disk_entry>()) {
        auto below = directory + '/' + entry.name;
        if (entry.what == disk_entry::kind::directory) {
          seen.directories.push_back(std::move(below));
        } else if (entry.what == disk_entry::kind::file && !reader.identify(below, entry).ours) {
          seen.strangers = true;
          take(std::move(below), entry);
        }
      }
    }
    const auto& below = seen_[directory].directories;
    directories.insert(directories.end(), below.begin(), below.end());
  }
  // Adopting them was begun: they look like ours.
  for (auto& begun : read_adopting(disk)) {
    const bool below = path.empty() || begun == path || begun.starts_with(path + '/');
    if (const auto entry = disk.look(begun); below && entry && entry->what == disk_entry::kind::file)
      take(std::move(begun), *entry);
  }
  std::ranges::sort(out, {}, &present_path::path);
  const auto twice = std::ranges::unique(out, {}, &present_path::path);
  out.erase(twice.begin(), twice.end());
  return out;
}

} // namespace holdfast::transfer
