// Rules for a file root that fails: which errors count, when a disk is hung, and when to open it again. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace holdfast::transfer {

/// Whether this errno comes from a failed or read-only device or file system, and not from one path or a lack of space.
[[nodiscard]] bool is_device_error(int code);
/// Whether this errno reports a lack of space, memory or descriptors, which says nothing about the disk's health.
[[nodiscard]] bool is_shortage(int code);

struct disk_activity {
  /// Number of the oldest running call whose amount of work is bounded; 0: none.
  std::uint64_t oldest_call = 0;
  /// Changes whenever a sync or a request of the block device completes.
  std::uint64_t progress = 0;
  std::uint64_t syncs = 0; ///< the part of `progress` that is due to this program
};

/// Tells a hung disk from a slow one. It needs an observation at least once a second.
class hang_detector {
public:
  using instant = std::chrono::steady_clock::time_point;
  /// A call is hung after this time without any progress of the disk.
  static constexpr std::chrono::seconds without_progress{10};
  /// The device may be busy for other programs, so their progress excuses a call only for this time.
  static constexpr std::chrono::seconds longest_call{30};

  void observe(instant now, const disk_activity& seen);
  [[nodiscard]] bool is_hung() const;
  /// A call has waited for a second, and no other has completed a sync meanwhile. It may still return.
  [[nodiscard]] bool is_stalled() const { return unsynced_ >= std::chrono::milliseconds(900); }
  /// The same call was running at the last two observations.
  [[nodiscard]] bool is_waiting() const { return waited_ > instant::duration::zero(); }

private:
  disk_activity last_;
  instant observed_;
  instant::duration waited_{};   ///< for last_.oldest_call
  instant::duration quiet_{};    ///< of waited_: since the last progress
  instant::duration unsynced_{}; ///< of waited_: since the last sync
};

/// A root that passes the probe but fails under real requests would otherwise move in and out of service every second.
class reopen_backoff {
public:
  using instant = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds shortest{1};
  static constexpr std::chrono::seconds longest{30};
  static constexpr std::chrono::seconds stable_after{60};

  void opened(instant now) { opened_ = now; }
  /// Returns the time until the next attempt. `probe_passes`: only real requests show the fault.
  [[nodiscard]] std::chrono::seconds failed(instant now, bool probe_passes);

private:
  std::optional<instant> opened_;
  std::chrono::seconds delay_{0};
};

} // namespace holdfast::transfer
