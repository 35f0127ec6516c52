// When content that no name refers to may go, and when all content is due to be hashed again. Pure; the caller brings the
// time in milliseconds.
#pragma once

#include "messages/files.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

namespace holdfast::transfer {

/// Content goes after it was without a name for `grace_ms` without interruption. A start begins to count anew.
class sweep_book {
public:
  static constexpr std::int64_t grace_ms = 10 * 60 * 1000;

  /// `unnamed`: everything here that has no name now. Answers with what is due. On a full disk everything is, except during
  /// the first grace period, which stands in for the pins that a restart has lost.
  [[nodiscard]] std::vector<msg::blob_id> due(const std::vector<msg::blob_id>& unnamed, std::int64_t now_ms,
                                              bool disk_full = false);

private:
  std::unordered_map<msg::blob_id, std::int64_t> since_;
  std::optional<std::int64_t> began_ms_;
};

/// How often a node looks for content without a name.
[[nodiscard]] std::chrono::milliseconds sweep_interval();

/// Whether this node may delete content without a name at all. `shares_tree`: another member uses the same directory.
[[nodiscard]] bool may_sweep(const msg::files_setup& setup, bool shares_tree);

/// True while content stays because somebody was told that it is here (blob_store::pinned_ms).
[[nodiscard]] bool is_pinned(std::int64_t until_ms, std::int64_t now_ms);

/// Time at which the next round of hashing begins after the last one did: 30 days, 5 more or less by member, so that not
/// all read their disks at once.
[[nodiscard]] std::int64_t next_scrub_ms(std::int64_t last_ms, std::string_view raft_id);

} // namespace holdfast::transfer
