// When a write may take effect on the active node: once every standby in sync has it on its disk, and never later than
// --ha-sync-wait after it was written. Pure: the caller tells the time. Requirements: SYN-16, D-13, C-25.
#pragma once

#include "actors/runtime/shared/apply_gate.hpp"
#include "messages/standby.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::standby {

/// Whether consensus calls this node so: by its ConsensusID, or by a numbered id that was made from it.
[[nodiscard]] bool is_id_of(const std::string& raft_id, const std::string& node);

struct gate_verdict {
  std::uint64_t ceiling = msg::apply_gate::open; ///< entries up to here may take effect
  std::uint64_t copied = 0;                      ///< a standby in sync has everything up to here
  bool alone = false;                            ///< nobody is in sync: writes rest on this disk
  msg::write_bar bar = msg::write_bar::none;     ///< `alone` in strict mode, once nobody is in sync
  bool operator==(const gate_verdict&) const = default;
};

class sync_gate {
public:
  using instant = std::chrono::steady_clock::time_point;
  struct rules {
    std::chrono::milliseconds wait{2'000};
    bool strict = false;
  };
  /// `expected`: standbys that were in sync when this node's last life ended. They have `wait` to come back; until then
  /// nothing after `applied` takes effect.
  sync_gate(rules with, std::uint64_t applied, const std::vector<std::string>& expected, instant now);

  /// Entries up to here are on this node's disk.
  void on_written(std::uint64_t index, instant now);
  /// `live`: it has acknowledged that it reached the end; `whole`: it holds the files, too.
  void on_ack(const std::string& node, std::uint64_t on_disk, bool live, bool whole, instant now);
  void on_lost(const std::string& node, instant now);
  /// It lacks content that is about to be named: it is not in sync before an ack says `whole` again.
  void on_lacking(const std::string& node);
  /// Strict rules need somebody to wait for: the caller knows since when there is one.
  void set_strict(bool strict) { rules_.strict = strict; }
  /// It follows no more, or was removed: nobody waits for it.
  void forget(const std::string& node);

  /// What holds now. Whoever was silent for too long is not in sync any more from here on.
  [[nodiscard]] gate_verdict judge(instant now);
  /// When judge() must be called again though nothing happens; the far future: never.
  [[nodiscard]] instant next_look() const;
  [[nodiscard]] msg::sync_state state_of(const std::string& node) const;

private:
  struct follower {
    std::uint64_t on_disk = 0;
    msg::sync_state state = msg::sync_state::connecting;
    bool linked = false;
    instant lost{};
  };
  struct written {
    std::uint64_t last = 0;
    instant since{}; ///< of the first one
  };

  /// When the oldest entry after this index was written; nothing: there is none.
  [[nodiscard]] std::optional<instant> waiting_since(std::uint64_t index) const;
  /// Since when this one keeps writes waiting; nothing: it does not.
  [[nodiscard]] std::optional<instant> silent_since(const follower& one) const;

  rules rules_;
  std::uint64_t copied_ = 0;
  std::map<std::string, follower> followers_;
  std::deque<written> written_; ///< newest entries, ascending; those of a few milliseconds are one row
};

} // namespace holdfast::standby
