#include "actors/transfer/tree/edited_files.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/blobs/blob_files.hpp"
#include "actors/transfer/tree/strangers.hpp"
#include "actors/transfer/tree/tree_copies.hpp"
#include "store/cluster_records.hpp"

#include <algorithm>
#include <map>

namespace holdfast::transfer {

namespace {

constexpr std::string_view adopted_member = R"(,"Adopted":true})";
constexpr std::size_t most_watched_originals = 64;
constexpr auto longest_writer_pause = std::chrono::minutes(10);

/// Nothing for an upload, and in a cluster or pair, where another node has the right content.
std::optional<msg::file_record> adopted_record(const msg::object_view& view, const std::string& path) {
  const auto name = name_of_path(path);
  const auto stored = view.get(name.prefix, name.key);
  if (!stored || !std::string_view(stored->json).ends_with(adopted_member) ||
      view.get(msg::cluster_prefix, msg::global_key))
    return std::nullopt;
  return msg::parse_file_record(stored->json);
}

} // namespace

bool copy_open_file(wal::file& from, std::uint64_t size, file_disk& disk, const std::string& temporary,
                    const std::string& path) {
  const auto to = disk.open(temporary, wal::open_mode::create);
  std::vector<std::byte> piece(disk_piece);
  for (std::uint64_t at = 0; to && at < size;) {
    const auto got =
        from.read_at(at, std::span(piece).first(std::min<std::uint64_t>(piece.size(), size - at)));
    if (!got || *got == 0 || !(*to)->write_at(at, std::span(piece).first(*got)))
      return false;
    at += *got;
  }
  return to && (*to)->sync() && disk.rename(temporary, path);
}

std::string adopted_json(const msg::file_record& record) {
  auto out = msg::to_json(record);
  out.pop_back();
  return out.append(adopted_member);
}

bool is_edited(const msg::object_view& view, const present_path& file) {
  const auto record = adopted_record(view, file.path);
  return record && !file.ours && file.entry.what == disk_entry::kind::file &&
         was_written_to(file.entry, record->content.id);
}

std::set<std::string> spare_edited(const msg::object_view& view, const std::vector<present_path>& present,
                                   tree_picture& picture) {
  std::map<std::uint64_t, std::vector<std::string>> by_inode;
  for (const auto& file : present) {
    if (!file.ours && is_edited(view, file))
      by_inode[file.entry.inode].push_back(file.path);
  }
  std::set<std::string> out;
  for (const auto& paths : by_inode) {
    if (paths.second.size() == 1)
      out.insert(paths.second.front());
  }
  std::erase_if(picture.steps, [&out](const tree_step& step) { return out.contains(step.path); });
  return out;
}

void replaced_originals::watch(file_disk& disk, const std::string& path, const msg::blob& adopted) {
  auto file = disk.open(path, wal::open_mode::read);
  if (!file)
    return;
  const std::lock_guard lock(mutex_);
  watched_.push_back(
      {path, std::move(*file), adopted.size, adopted.size, runtime::clock::now() + longest_writer_pause});
  if (watched_.size() > most_watched_originals)
    watched_.pop_front();
  count_ = watched_.size();
}

std::set<std::string> replaced_originals::put_back_grown(file_disk& disk, const msg::object_view& view) {
  const std::lock_guard lock(mutex_);
  const auto now = runtime::clock::now();
  std::set<std::string> out;
  for (auto& one : watched_) {
    const auto size = one.file->size();
    if (!size || *size == one.copied)
      continue;
    if (std::exchange(one.seen, *size) != *size) {
      one.until = now + longest_writer_pause;
      continue;
    }
    const auto record = adopted_record(view, one.path);
    if (record && record->content.size == one.copied &&
        copy_open_file(*one.file, *size, disk,
                       one.path.substr(0, one.path.rfind('/') + 1) + std::string(partial_copy_prefix) +
                           "original",
                       one.path)) {
      one.copied = *size;
      out.insert(one.path);
    }
  }
  watched_.remove_if([now](const original& one) { return one.until < now; });
  count_ = watched_.size();
  return out;
}

} // namespace holdfast::transfer
