// Small bodies out of the log, which are synced together. Private to blob_area. Until then the log or a snapshot has them
// too. Thread-safe; file workers alone.
#pragma once

#include "actors/transfer/blobs/blob_files.hpp"

#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

namespace holdfast::transfer {

class young_bodies {
public:
  explicit young_bodies(std::shared_ptr<blob_files> blobs) : blobs_(std::move(blobs)) {}

  /// What a former life left: whole bodies are kept, others go, and so do the names that other programs see them under.
  /// Once, before anything else.
  wal::status mend();
  /// The next settle() writes all bodies again. Only before the first one.
  void distrust_cache() { unwritten_ = true; }

  // As blob_store has them.
  wal::status write(const msg::blob_id& id, std::string_view bytes);
  wal::status settle();
  [[nodiscard]] young_load load();

private:
  wal::status write_again(const std::vector<msg::blob_id>& ids);

  std::shared_ptr<blob_files> blobs_;
  std::mutex writing_;     ///< two that write one body would damage its file
  std::mutex settling_;    ///< an error is told to one sync alone
  bool unwritten_ = false; ///< a sync failed, and not all was written again since
  std::mutex mutex_;       ///< of `load_`
  young_load load_;
};

} // namespace holdfast::transfer
