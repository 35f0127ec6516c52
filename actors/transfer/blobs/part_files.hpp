// Bodies that are being received, below in/. Private to blob_area. A part that nobody writes now keeps its digest so far in
// memory, so whoever goes on with it need not read it again; after a restart it is read once. Thread-safe; file workers
// alone.
//
// Of two locks the one of a part is taken first, then the one of the list.
#pragma once

#include "actors/transfer/blobs/blob_files.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::transfer {

/// One body. `length` is read without the lock.
struct part_file {
  std::mutex one;
  part_facts facts;
  std::shared_ptr<wal::file> file;           ///< null while nobody writes
  std::optional<net::running_sha256> digest; ///< of the first `hashed` bytes; none: not read since the start
  std::uint64_t hashed = 0;
  std::atomic<std::uint64_t> length{0};   ///< bytes that came
  std::uint64_t synced = 0;               ///< as its facts on the disk say
  std::shared_ptr<write_behind> behind;   ///< null until somebody writes; outlives the writers
  std::atomic<std::uint64_t> reserved{0}; ///< bytes that are still to come; 0 while nobody writes
  std::uint64_t writer = 0;               ///< grows with each one: the newest alone may write
  bool made = false;                      ///< its file is ours
  bool gone = false;

  void close() {
    file.reset();
    if (behind)
      behind->use(nullptr);
  }
};
using part_ptr = std::shared_ptr<part_file>;

/// What an upload may be called, since its files have that name.
[[nodiscard]] bool is_part_id(std::string_view id);

class part_files : public std::enable_shared_from_this<part_files> {
public:
  explicit part_files(std::shared_ptr<blob_files> blobs) : blobs_(std::move(blobs)) {}

  /// Finds the parts that can be gone on with, and deletes what else lies there. Once, before anything else.
  wal::status load();

  // As blob_store has them.
  wal::result<std::unique_ptr<part_writer>> receive(part_facts facts);
  wal::result<std::unique_ptr<blob_reader>> open(const std::string& id);
  std::vector<part_facts> all();
  void drop(const std::string& id);

  // Of the writers that receive() makes; the part's lock is held.
  wal::status write(part_file& part, std::string_view bytes);
  wal::status sync(part_file& part);
  wal::result<msg::blob> finish(part_file& part);
  void remove(part_file& part);
  /// Hashes what came before the start, at most that many bytes.
  wal::status read_again(part_file& part, std::uint64_t most);

private:
  part_ptr find(const std::string& id);
  part_ptr find_or_add(const part_facts& facts);
  wal::status begin(part_file& part, const part_facts& facts);
  wal::status note_synced(part_file& part, std::uint64_t synced);
  [[nodiscard]] std::uint64_t reserved_by_others(const part_file& part);

  std::shared_ptr<blob_files> blobs_;
  std::mutex mutex_;
  std::map<std::string, part_ptr> parts_;
};

} // namespace holdfast::transfer
