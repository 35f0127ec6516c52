#include "actors/transfer/tree/tree_copies.hpp"

#include "actors/transfer/blobs/blob_files.hpp"
#include "crypto/digest.hpp"

namespace holdfast::transfer {

namespace {

constexpr std::int64_t tree_second_ns = 1'000'000'000;

std::string copy_marker(const std::string& path, const disk_entry& file) {
  return area_path("placed/" + net::sha256_hex(path + '\n' + std::to_string(file.size) + '\n' +
                                               std::to_string(file.mtime_ns)));
}

} // namespace

std::int64_t tree_time(msg::log_time written, const msg::blob_id& content) {
  return written.ms / 1000 * tree_second_ns + mark_of(content);
}

bool has_time(const disk_entry& file, std::int64_t mtime_ns) {
  return file.mtime_ns == mtime_ns || file.mtime_ns == mtime_ns / tree_second_ns * tree_second_ns;
}

std::optional<msg::blob_id> content_of_copy(file_disk& disk, const std::string& path,
                                            const disk_entry& file) {
  const auto marker = disk.open(copy_marker(path, file), wal::open_mode::read);
  if (!marker)
    return std::nullopt;
  msg::blob_id content;
  const auto got = (*marker)->read_at(0, std::as_writable_bytes(std::span(content.sha256)));
  // A power failure may leave a marker empty. The copy then matches no name and is replaced.
  return got && *got == content.sha256.size() ? content : msg::blob_id{};
}

wal::status mark_copy(file_disk& disk, const std::string& path, const disk_entry& file,
                      const msg::blob_id& content) {
  if (auto made = disk.ensure_directory(area_path("placed"), 0700); !made)
    return made;
  unmark_copy(disk, path, file); // a marker may be linked to others
  const auto marker = disk.open(copy_marker(path, file), wal::open_mode::create);
  return marker ? (*marker)->write_at(0, std::as_bytes(std::span(content.sha256)))
                : wal::status(marker.failure());
}

wal::status link_copy(file_disk& disk, const std::string& from, const std::string& to) {
  const auto file = disk.look(from);
  if (!file)
    return file.failure();
  const auto marked = disk.link(copy_marker(from, *file), copy_marker(to, *file));
  return marked ? disk.link(from, to) : marked;
}

void unmark_copy(file_disk& disk, const std::string& path, const disk_entry& file) {
  (void)disk.unlink(copy_marker(path, file));
}

} // namespace holdfast::transfer
