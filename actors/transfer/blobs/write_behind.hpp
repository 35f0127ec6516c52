// Brings a file that grows at its end to the disk, in small steps and on another thread than its writer's. A writer that waited
// for the disk itself would not read its socket meanwhile, and a link that is full never makes up for such a pause.
//
// The kernel tells of a lost page only once. So all calls that can hear of one go through here, one at a time, and the first
// failure is the answer from then on. Thread-safe; file workers alone.
// Requirements: PRE-05, PRE-07.
#pragma once

#include <wal/file_system.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

namespace holdfast::transfer {

/// Runs work on another thread, later; or never, when the process ends.
using run_aside = std::function<void(std::function<void()>)>;

class write_behind : public std::enable_shared_from_this<write_behind> {
public:
  /// What others sync meanwhile waits behind it, the log above all: 1 MiB on three members of one disk takes 10 ms.
  static constexpr std::uint64_t out_step = std::uint64_t{1} << 20;
  /// Each sync costs the disk a flush. What came after the last one is sent again after a loss of power.
  static constexpr std::uint64_t sync_step = std::uint64_t{32} << 20;
  /// A writer that is so far ahead takes the steps itself. The last sync has that much to write at most.
  static constexpr std::uint64_t most_ahead = std::uint64_t{16} << 20;

  /// The file begins with `synced` bytes that are durable. `aside` null: the writer takes all steps.
  write_behind(std::uint64_t synced, run_aside aside)
      : aside_(std::move(aside)), now_{.length = synced, .written_out = synced, .synced = synced} {}

  /// The open file from now on; null: it is closed. A step under way keeps the one it began with.
  void use(std::shared_ptr<wal::file> file);
  /// The file has so many bytes now. Answers with how many of them are durable. Waits only beyond `most_ahead`.
  wal::result<std::uint64_t> grew(std::uint64_t length);
  /// On return all that was written before is durable. The file must be open.
  wal::status sync();
  /// Until the step under way has ended, and has let go of its file.
  void wait();

private:
  struct progress {
    std::shared_ptr<wal::file> file = nullptr;
    std::uint64_t length = 0;
    std::uint64_t written_out = 0;
    std::uint64_t synced = 0;
    wal::status health{};

    [[nodiscard]] bool lags_by(std::uint64_t bytes) const {
      return file && health && length - written_out >= bytes;
    }
  };

  [[nodiscard]] progress seen();
  void step();
  void go_on_aside();
  void write_out_in_turn();
  wal::status sync_in_turn();

  const run_aside aside_;
  std::mutex turn_;  ///< held while the disk is waited for; taken before `mutex_`
  std::mutex mutex_; ///< of what follows
  progress now_;
  bool queued_ = false;
};

} // namespace holdfast::transfer
