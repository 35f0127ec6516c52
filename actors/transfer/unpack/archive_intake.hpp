// Makes blobs of what comes out of one archive, a step at a time, so that a long archive leaves the worker to others in
// between. Blocking: file workers alone; one thread at a time.
#pragma once

#include "actors/runtime/clock.hpp"
#include "actors/transfer/blobs/blob_store.hpp"
#include "actors/transfer/unpack/archive_names.hpp"
#include "actors/transfer/unpack/archive_rules.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace holdfast::transfer {

class archive_intake {
public:
  /// The next bytes of entries; empty: the reader ended. Whatever it holds goes at the end.
  using entry_source = std::function<std::string()>;
  /// About as much comes out of one step.
  static constexpr std::size_t step_bytes = std::size_t{4} << 20;

  /// `image_bytes`: size of an ISO image; 0: it is another archive.
  archive_intake(blob_store& into, entry_source from, std::uint64_t image_bytes);

  /// Keeps this content pinned as long as the extracted files are.
  void pin(const msg::blob_id& id) { made_.push_back(id); }

  void compare_with(udf_tree udf) { udf_ = std::move(udf); }

  void step();
  [[nodiscard]] bool ended() const { return from_ == nullptr; }
  /// Once it ended: what came out, synced and pinned here, or why not.
  [[nodiscard]] msg::unpacked take() { return std::move(result_); }

  /// The content that came out, and how often this intake pinned each.
  [[nodiscard]] const std::map<msg::blob_id, std::uint64_t>& added() const { return added_; }

private:
  bool read_more();
  void take_entry(archive_entry entry);
  void begin_file(std::string key);
  void take_data(std::string_view bytes);
  void end_file();
  void settle();
  void finish();
  void refuse(msg::outcome status, std::string text);
  void refuse(const wal::error& failed);

  blob_store& into_;
  entry_source from_;
  std::uint64_t image_bytes_;
  std::optional<udf_tree> udf_;
  std::uint64_t files_ = 0; ///< entries other than directories
  msg::unpacked result_;
  archive_names names_;
  std::string buffer_; ///< what the reader said and was not taken yet
  std::size_t at_ = 0;
  std::uint64_t data_left_ = 0; ///< of the entry `data` that began
  std::size_t entries_ = 0;
  std::size_t name_bytes_ = 0;
  std::uint64_t unpacked_ = 0;
  std::string key_; ///< of the file that comes now; empty: none does
  std::string body_;
  std::unique_ptr<part_writer> long_; ///< for a body that is longer than msg::small_body
  std::vector<msg::blob_id> made_;
  std::map<msg::blob_id, std::uint64_t> added_;
  std::string part_id_;     ///< of long_
  std::uint64_t young_ = 0; ///< bytes of small bodies since the last sync
  std::size_t young_files_ = 0;
  std::chrono::steady_clock::time_point settled_ = runtime::clock::now();
};

} // namespace holdfast::transfer
