#include "actors/transfer/tree/tree_reader.hpp"

#include "actors/transfer/blobs/blob_files.hpp"
#include "actors/transfer/tree/tree_copies.hpp"
#include "store/file_path.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <span>
#include <utility>

namespace holdfast::transfer {

namespace {

/// An empty file needs no blob to be made from.
constexpr std::uint64_t inode_to_be_made = std::numeric_limits<std::uint64_t>::max();
constexpr std::size_t longest_adopting_file = std::size_t{64} << 20U;

constexpr auto path_of_wanted = [](const wanted_path& one) -> const std::string& { return one.path; };
constexpr auto path_of_present = [](const present_path& one) -> const std::string& { return one.path; };

/// Sorts by path and leaves the first of each. Where a file and a directory have one path, which the store forbids, the
/// directory wins.
void order(std::vector<wanted_path>& names) {
  std::sort(names.begin(), names.end(), [](const wanted_path& a, const wanted_path& b) {
    return a.path != b.path ? a.path < b.path : !a.content && b.content;
  });
  const auto twice = std::ranges::unique(names, {}, path_of_wanted);
  names.erase(twice.begin(), twice.end());
}

void order(std::vector<present_path>& paths) {
  std::ranges::sort(paths, {}, path_of_present);
  const auto twice = std::ranges::unique(paths, {}, path_of_present);
  paths.erase(twice.begin(), twice.end());
}

std::string_view parent_key(std::string_view key) {
  if (key.ends_with('/'))
    key.remove_suffix(1);
  const auto slash = key.rfind('/');
  return slash == std::string_view::npos ? std::string_view() : key.substr(0, slash + 1);
}

wanted_path wanted_directory(std::string_view prefix, std::string_view key) {
  return {tree_path(prefix, key), std::nullopt, 0};
}

} // namespace

const msg::blob_id& empty_content() {
  static const auto id =
      *msg::parse_blob_id("e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  return id;
}

std::string tree_path(std::string_view prefix, std::string_view key) {
  if (prefix != msg::files_prefix && prefix != msg::isos_prefix)
    return {};
  std::string out(msg::public_name(prefix));
  if (key.ends_with('/'))
    key.remove_suffix(1);
  if (!key.empty())
    out.append("/").append(key);
  return out;
}

tree_reader::tree_reader(file_disk& disk, blob_store& blobs, const msg::object_view& view)
    : disk_(disk), blobs_(blobs), view_(view) {
  if (auto found = disk_.entries(std::string(copies_directory))) {
    for (auto& entry : *found)
      copies_.push_back({std::move(entry.name), entry.inode});
  }
}

tree_reading tree_reader::read_all() {
  tree_reading out;
  // Growing step by step would take twice the memory of all names. Some paths are directories without an object.
  const auto names = view_.count(msg::files_prefix) + view_.count(msg::isos_prefix);
  out.wanted.reserve(names + names / 8);
  out.present.reserve(names + names / 8);
  for (const auto prefix : {msg::files_prefix, msg::isos_prefix}) {
    add_names(prefix, out.wanted);
    add_present(tree_path(prefix, ""), out.present);
    add_below(tree_path(prefix, ""), out.present);
  }
  order(out.wanted);
  order(out.present);
  match(out, {});
  return out;
}

tree_reading tree_reader::read(const std::vector<file_table::name>& names, const shared_times& newest) {
  tree_reading out;
  std::set<std::string> directories; // that were looked at
  for (const auto& name : names) {
    const auto path = tree_path(name.prefix, name.key);
    const auto defect =
        name.key.ends_with('/') ? msg::directory_defect(name.key) : msg::path_defect(name.key);
    if (path.empty() || !defect.empty())
      continue;
    auto above = msg::directories_above(name.key);
    above.emplace_back(); // the top of the prefix
    for (const auto& key : above) {
      if (!directories.insert(tree_path(name.prefix, key)).second)
        continue;
      if (key.empty() || has_directory(name.prefix, key))
        out.wanted.push_back(wanted_directory(name.prefix, key));
      add_present(tree_path(name.prefix, key), out.present);
    }
    add_name(name, out.wanted);
    add_present(path, out.present);
    const auto& here = out.present.empty() ? present_path() : out.present.back();
    if (!name.key.ends_with('/') && here.path == path && here.entry.what == disk_entry::kind::directory)
      add_below(path, out.present);
  }
  order(out.wanted);
  order(out.present);
  match(out, newest);
  return out;
}

void tree_reader::add_names(std::string_view prefix, std::vector<wanted_path>& out) {
  out.push_back(wanted_directory(prefix, ""));
  std::string last; // directory that was added last, with those above it
  const auto add_above = [&](std::string_view key) {
    if (parent_key(key) == last)
      return;
    last = parent_key(key);
    for (const auto& above : msg::directories_above(key))
      out.push_back(wanted_directory(prefix, above));
  };
  view_.scan(prefix, "", [&](std::string_view key, const msg::object_ref& object) {
    if (key.ends_with('/')) {
      if (msg::directory_defect(key).empty()) {
        add_above(key);
        out.push_back(wanted_directory(prefix, key));
      }
      return true;
    }
    const auto record = msg::parse_file_record(object->json);
    if (record && msg::path_defect(key).empty()) {
      add_above(key);
      out.push_back(wanted_file(tree_path(prefix, key), *record));
    }
    return true;
  });
}

void tree_reader::add_name(const file_table::name& name, std::vector<wanted_path>& out) {
  if (name.key.ends_with('/')) {
    if (has_directory(name.prefix, name.key))
      out.push_back(wanted_directory(name.prefix, name.key));
    return;
  }
  const auto object = view_.get(name.prefix, name.key);
  if (!object) {
    if (has_directory(name.prefix, name.key + '/')) // a file made room for a directory
      out.push_back(wanted_directory(name.prefix, name.key));
    return;
  }
  if (const auto record = msg::parse_file_record(object->json))
    out.push_back(wanted_file(tree_path(name.prefix, name.key), *record));
}

wanted_path tree_reader::wanted_file(std::string path, const msg::file_record& record) {
  const auto& content = record.content;
  wanted_path out{std::move(path), content.id, 0, tree_time(record.time, content.id), content.size};
  if (content.id == empty_content()) {
    out.inode = inode_to_be_made;
  } else if (const auto place = blobs_.path_of(content.id); !place.empty()) {
    if (const auto there = disk_.look(place)) {
      out.inode = there->inode;
      out.unlinked = there->links == 1 && !was_written_to(*there, content.id);
    }
  }
  return out;
}

/// True when it has an object, or anything is in it.
bool tree_reader::has_directory(std::string_view prefix, std::string_view key) const {
  bool found = false;
  view_.scan(prefix, key, [&](std::string_view first, const msg::object_ref&) {
    found = first.starts_with(key);
    return false;
  });
  return found;
}

void tree_reader::add_present(const std::string& path, std::vector<present_path>& out) {
  if (auto entry = disk_.look(path))
    out.push_back(identify(path, *entry));
}

void tree_reader::add_below(std::string path, std::vector<present_path>& out) {
  std::vector<std::string> directories{std::move(path)};
  while (!directories.empty()) {
    const auto directory = std::move(directories.back());
    directories.pop_back();
    auto found = disk_.entries(directory);
    if (!found) // it went meanwhile, or is closed to us: then what is to stand in it fails by itself
      continue;
    for (auto& entry : *found) {
      if (entry.name == "lost+found" && !entry.readable) // of a mounted file system
        continue;
      auto below = directory + '/' + entry.name;
      if (entry.what == disk_entry::kind::directory)
        directories.push_back(below);
      out.push_back(identify(std::move(below), std::move(entry)));
    }
  }
}

present_path tree_reader::identify(std::string path, disk_entry entry) {
  const bool ours = is_ours(entry);
  present_path out{std::move(path), std::move(entry), ours};
  if (!ours && out.entry.what == disk_entry::kind::file) {
    out.copy_of = content_of_copy(disk_, out.path, out.entry);
    out.ours = out.copy_of || out.entry.name.starts_with(partial_copy_prefix);
  }
  return out;
}

bool tree_reader::is_ours(const disk_entry& entry) {
  if (entry.what != disk_entry::kind::file)
    return entry.what == disk_entry::kind::directory;
  if (entry.size == 0 &&
      (entry.mtime_ns == empty_file_time || entry.mtime_ns % 1'000'000'000 == mark_of(empty_content())))
    return true;
  if (entry.links < 2)
    return false;
  return blobs_.owns_inode(entry.inode) ||
         std::ranges::find(copies_, entry.inode, &copied::inode) != copies_.end();
}

/// Files that show the right content without being links to the blob, and files that are being adopted.
void tree_reader::match(tree_reading& both, shared_times newest) const {
  for (const auto& one : both.wanted) {
    if (one.size > largest_separate_copy)
      newest[*one.content] = std::max(newest[*one.content], one.mtime_ns);
  }
  for (auto& one : both.wanted) {
    if (one.size > largest_separate_copy)
      one.mtime_ns = newest[*one.content];
  }
  auto name = both.wanted.begin();
  for (auto& here : both.present) {
    while (name != both.wanted.end() && name->path < here.path)
      ++name;
    if (name == both.wanted.end())
      break;
    if (name->path != here.path || !name->content || here.entry.what != disk_entry::kind::file)
      continue;
    const auto copy = std::ranges::find(copies_, here.entry.inode, &copied::inode);
    const bool empty = *name->content == empty_content() && here.entry.size == 0;
    if (empty || (copy != copies_.end() && copy->name == msg::to_string(*name->content))) {
      here.ours = true;
      name->inode = here.entry.inode;
    }
    here.wrong_time = (name->inode == here.entry.inode || here.copy_of == name->content) &&
                      !has_time(here.entry, name->mtime_ns);
  }
  for (const auto& path : read_adopting(disk_)) {
    const auto here = std::ranges::lower_bound(both.present, path, {}, path_of_present);
    if (here != both.present.end() && here->path == path &&
        !std::ranges::binary_search(both.wanted, path, {}, path_of_wanted))
      here->ours = false;
  }
}

std::vector<std::string> read_adopting(file_disk& disk) {
  std::vector<std::string> out;
  auto file = disk.open(std::string(adopting_file), wal::open_mode::read);
  const auto size = file ? (*file)->size() : wal::result<std::uint64_t>(std::uint64_t{0});
  if (!size || *size == 0 || *size > longest_adopting_file)
    return out;
  std::string text(*size, '\0');
  const auto got = (*file)->read_at(0, std::as_writable_bytes(std::span(text)));
  if (!got)
    return out;
  text.resize(*got);
  for (std::size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find('\n', at), text.size());
    out.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

} // namespace holdfast::transfer
