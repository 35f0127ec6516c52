// What is whole on this disk: a table in memory of the files below blobs/ and young/, made at the start. Private to
// blob_area. A file changes its name only under the lock that also guards the pins, so no content goes after somebody was
// told that it is here. Content is read, written, hashed and synced outside of that lock. Thread-safe; file workers alone.
#pragma once

#include "actors/transfer/blobs/blob_area.hpp"
#include "crypto/digest.hpp"

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace holdfast::transfer {

inline constexpr std::string_view area_folder = ".holdfast";
inline constexpr std::size_t disk_piece = std::size_t{256} << 10; ///< bytes read and hashed at a time

[[nodiscard]] std::string area_path(std::string_view below);
[[nodiscard]] std::string blob_path(const msg::blob_id& id);
[[nodiscard]] std::string young_path(const msg::blob_id& id);
/// Nanoseconds of the mtime of that content: whole microseconds, never 0.
[[nodiscard]] std::int64_t mark_of(const msg::blob_id& id);

/// Whether a program has written to a file that held this content. Corruption on the disk leaves the mtime unchanged.
[[nodiscard]] bool was_written_to(const disk_entry& file, const msg::blob_id& id);
[[nodiscard]] inline wal::byte_view as_bytes(std::string_view text) {
  return std::as_bytes(std::span(text.data(), text.size()));
}

class blob_files : public std::enable_shared_from_this<blob_files> {
public:
  blob_files(file_disk& disk, blob_area_options options) : disk_(disk), options_(std::move(options)) {}

  /// Reads what lies below blobs/. Once, before anything else.
  wal::status load();

  // As blob_store has them.
  std::vector<msg::blob> all();
  std::vector<msg::blob_id> hold(const std::vector<msg::blob_id>& ids);
  wal::result<std::unique_ptr<blob_reader>> open(const msg::blob_id& id);
  bool is_doubtful(const msg::blob_id& id);
  blob_health check(const msg::blob_id& id);
  void note_right(const msg::blob_id& id);
  void set_aside(const msg::blob_id& id);
  bool sweep(const msg::blob_id& id);
  void withdraw(const msg::blob_id& id, std::uint64_t own_pins);
  std::vector<msg::blob_id> suspects();
  std::string path_of(const msg::blob_id& id);
  bool owns_inode(std::uint64_t inode);

  /// Gives a file its final name, pins it, and answers once the name is durable. All its content is synced and was
  /// hashed. If the content is here already, `from` goes.
  wal::result<msg::blob> keep(const std::string& from, const msg::blob& what);
  /// A small body was written to young_path().
  void note_young(const msg::blob& what, std::uint64_t inode);
  /// What is in young/ and was synced gets its final name.
  void keep_young(const std::vector<msg::blob_id>& ids);
  [[nodiscard]] std::vector<msg::blob_id> young();
  /// Nobody knows whether it is right: it is not held before it was hashed.
  void suspect(const msg::blob_id& id);
  [[nodiscard]] bool knows(const msg::blob_id& id);

  /// `no_space`, with numbers for people, when that many bytes more do not fit above the floor or within the quota.
  /// `announced`: what others said they would send. It takes at most half of the room that is left: saying so costs
  /// nothing, and one client could keep everybody else out.
  wal::status admit(std::uint64_t bytes, std::uint64_t announced = 0);
  /// Waits for the turn of a piece of bulk work, and counts it.
  void pace(std::size_t bytes);
  /// The digest of a file, read whole.
  wal::result<msg::blob> hash(const std::string& path);
  /// Deletes a file that has no use any more; a large one in steps, so that the log's syncs do not stand behind it.
  void discard(const std::string& path);

  [[nodiscard]] std::int64_t now() const { return options_.clock_ms(); }
  [[nodiscard]] const run_aside& aside() const { return options_.aside; }
  [[nodiscard]] file_disk& disk() { return disk_; }
  [[nodiscard]] wal::result<disk_room> room();

private:
  struct entry {
    std::uint64_t size = 0;
    std::uint64_t inode = 0;
    std::int64_t checked_ms = 0;   ///< when it was last hashed and right; 0: not since the start
    std::int64_t pinned_until = 0; ///< ms since the Unix epoch
    std::uint64_t pins = 0;        ///< how often it was pinned
    bool young = false;
    bool synced = false;  ///< its final name too
    bool suspect = false; ///< its mtime is not the one it was given
  };

  // Under the lock.
  entry* find(const msg::blob_id& id);
  entry& add(const msg::blob& what, std::uint64_t inode);
  void forget(const msg::blob_id& id);
  void pin(entry& one) const {
    one.pinned_until = now() + blob_store::pinned_ms;
    ++one.pins;
  }
  /// While it lives, that content is not swept.
  std::shared_ptr<void> mark_reader(const msg::blob_id& id);
  wal::result<bool> take_name(const std::string& from, const msg::blob& what);
  [[nodiscard]] bool is_marked(const disk_entry& file, const msg::blob_id& id) const;

  void trim_bad();

  file_disk& disk_;
  const blob_area_options options_;
  std::mutex mutex_;
  std::unordered_map<msg::blob_id, entry> blobs_;
  std::unordered_set<std::uint64_t> inodes_;
  /// What the readers of open() share. They end on the event loop, which must not wait for the lock: marks that have
  /// expired go when the table has doubled.
  std::unordered_map<msg::blob_id, std::weak_ptr<void>> readers_;
  std::size_t readers_kept_ = 0; ///< when that was last done
  std::uint64_t bytes_ = 0;      ///< of all blobs
  bool keeps_marks_ = false;     ///< the file system keeps mtimes to the microsecond
};

} // namespace holdfast::transfer
