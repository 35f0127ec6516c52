#include "actors/transfer/tree/plugin_folder.hpp"

#include "actors/transfer/tree/tree_drawer.hpp"
#include "store/file_path.hpp"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::transfer {

namespace {

const std::string list_name = msg::plugin_list_file;
const std::string copy_name = ".holdfast-copy";
constexpr unsigned run_by_all = 0555;
constexpr std::uint64_t longest_list = std::uint64_t{16} << 20U;

using listed_plugins = std::map<std::string, std::string>; ///< digest by name

listed_plugins read_list(file_disk& folder) {
  listed_plugins out;
  const auto file = folder.open(list_name, wal::open_mode::read);
  if (!file)
    return out;
  const auto size = (*file)->size();
  if (!size || *size > longest_list)
    return out;
  std::string text(*size, '\0');
  const auto got = (*file)->read_at(0, std::as_writable_bytes(std::span(text)));
  text.resize(got ? *got : 0);
  for (std::string_view rest = text; !rest.empty();) {
    const auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    if (const auto space = line.find(' '); space != std::string_view::npos)
      out.emplace(line.substr(space + 1), line.substr(0, space));
  }
  return out;
}

wal::status write_list(file_disk& folder, const listed_plugins& plugins) {
  std::string text;
  for (const auto& [name, digest] : plugins)
    text.append(digest).append(" ").append(name).append("\n");
  {
    const auto file = folder.open(copy_name, wal::open_mode::create);
    if (!file)
      return file.failure();
    if (auto written = (*file)->write_at(0, std::as_bytes(std::span(text))); !written)
      return written;
    if (auto synced = (*file)->sync(); !synced)
      return synced;
  }
  return folder.rename(copy_name, list_name);
}

/// A file directly in the folder, and none of this room's own.
bool is_plugin_name(std::string_view name) {
  return !name.empty() && !name.starts_with('.') && name.find_first_of("/\n") == std::string_view::npos;
}

wal::status remove_others(file_disk& folder, listed_plugins& listed,
                          const std::map<std::string, msg::blob>& wanted) {
  for (auto at = listed.begin(); at != listed.end();) {
    if (wanted.contains(at->first)) {
      ++at;
      continue;
    }
    auto gone = folder.unlink(at->first);
    if (!gone && gone.failure().kind != wal::error_kind::not_found)
      return gone;
    at = listed.erase(at);
  }
  return {};
}

} // namespace

wal::status show_plugins(file_disk& folder, blob_store& blobs,
                         const std::map<std::string, msg::blob>& wanted) {
  auto listed = read_list(folder);
  const auto before = listed;
  if (auto removed = remove_others(folder, listed, wanted); !removed)
    return removed;
  std::vector<std::pair<std::string, msg::blob>> due;
  for (const auto& [name, content] : wanted) {
    if (!is_plugin_name(name) || blobs.path_of(content.id).empty())
      continue;
    const auto known = listed.find(name);
    const auto here = folder.look(name);
    if (known != listed.end() && known->second == msg::to_string(content.id) && here &&
        here->size == content.size)
      continue;
    due.emplace_back(name, content);
    listed[name] = "-";
  }
  if (listed != before) {
    if (auto noted = write_list(folder, listed); !noted)
      return noted;
  }
  wal::status out;
  for (const auto& [name, content] : due) {
    auto copied = copy_content(blobs, content.id, folder, copy_name, run_by_all);
    if (copied)
      copied = folder.rename(copy_name, name);
    if (copied)
      listed[name] = msg::to_string(content.id);
    else
      out = std::move(copied);
  }
  if (due.empty())
    return out;
  auto noted = write_list(folder, listed);
  return out ? noted : out;
}

} // namespace holdfast::transfer
