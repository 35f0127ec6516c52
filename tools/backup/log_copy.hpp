// Writes what a source of the log's stream sends into a backup folder, and says what to answer. Knows no connection: it goes on
// where the folder ends, whichever member sends. Blocking, at disk speed; one thread. Requirements: SYN-15, B-11.
#pragma once

#include "store/stream_frame.hpp"
#include "tools/backup/backup_folder.hpp"
#include "tools/backup/content_index.hpp"
#include "tools/backup/source_position.hpp"
#include "tools/client/documents/document.hpp"

#include <wal/log.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace holdfast::cli {

struct log_copy_options {
  std::string folder;
  std::chrono::milliseconds keep{0};                 ///< of log time; 0: everything
  std::function<void(const msg::blob&)> wants;       ///< content that the log names; maybe more than once
  std::function<void(const std::string& line)> tell; ///< for people
  body_handler body{}; ///< small files in new entries, before `wants` names them; may be null
  /// A server refuses a newer epoch than its own before it says who it is. With this, it is then asked without one.
  bool identify_refuser = false;
};

class log_copy {
public:
  /// Opens the folder, or begins one. Throws folder_failure.
  explicit log_copy(log_copy_options options);

  /// What the next connection's source reported. Only a confirmed source can make the folder abandon entries.
  void expect(const source_position& position) { expected_ = position; }
  /// Records that the copy has reached this position, with the source's secrets.
  void reached(const source_position& position);
  /// Applies `keep`. No content may be in transit. `now_ms` is the source's time.
  void expire(std::uint64_t now_ms);
  /// The last connection ended because the folder has more entries than its source.
  [[nodiscard]] bool source_is_behind() const { return source_is_behind_; }
  [[nodiscard]] const backup_record& record() const { return record_; }

  /// The first message of a connection.
  [[nodiscard]] msg::stream::hello hello();
  /// False: this connection is of no more use, see trouble(). Throws folder_failure.
  [[nodiscard]] bool take(const msg::stream_frame& frame, std::vector<msg::stream_frame>& answers);
  /// Why take() said false; empty: connect again at once, nothing is wrong.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }
  /// Everything that the source had when the connection began is on the disk here.
  [[nodiscard]] bool live() const { return live_; }
  [[nodiscard]] std::uint64_t last() const { return log_->last_index().value; }
  /// Makes backup.json say what the folder has.
  void save();

private:
  using clock = std::chrono::steady_clock;

  [[nodiscard]] bool greet(const msg::stream::welcome& source);
  [[nodiscard]] bool begin_base(const msg::stream::base& base);
  [[nodiscard]] bool take_piece(const msg::stream::piece& piece);
  [[nodiscard]] bool take_entries(const msg::stream::entries& entries);
  [[nodiscard]] bool leave(const msg::stream::bye& bye);
  [[nodiscard]] bool end(std::string why);

  void open_run(std::uint64_t number);
  void next_run();
  void recall();
  void note(const msg::logged_entry& entry);
  void note_cluster_record(std::string_view key, std::string_view json);
  void abandon_branch(const std::string& why);
  void mark_unconfirmed();
  [[nodiscard]] bool is_same_service(const msg::stream::welcome& source) const;
  [[nodiscard]] bool epochs_restarted() const {
    return expected_ && expected_->dissolved > record_.dissolved;
  }
  void require(const wal::status& done) const;
  [[nodiscard]] bool run_is_long() const;
  [[nodiscard]] backup_run& run();

  log_copy_options options_;
  backup_record record_;     ///< no runs: the folder is new
  std::uint64_t number_ = 0; ///< of the run that is written; in the record once it holds anything
  std::unique_ptr<wal::log> log_;
  std::unique_ptr<wal::base_receiver> receiver_;
  std::string fence_;          ///< `_cluster fence` as it stands at the end of the log here
  std::uint64_t begun_ms_ = 0; ///< log time of the run's base
  std::string trouble_;
  std::string ha_id_;                       ///< at the end of the log
  std::set<std::string> nodes_;             ///< members and standbys at the end of the log
  std::optional<source_position> expected_; ///< until it is reached
  msg::stream::welcome source_;
  bool source_is_behind_ = false;
  bool live_ = false;
  bool hides_epoch_ = false; ///< until the next welcome
  clock::time_point saved_;
};

/// Up to which entry a log that ends at `last` is on the line of another one. Each `fence` is `_cluster fence` as JSON; empty:
/// there was never another active. Pure.
[[nodiscard]] std::uint64_t common_end(const std::string& own_fence, const std::string& fence,
                                       std::uint64_t last);

} // namespace holdfast::cli
