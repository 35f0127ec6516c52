// Which missing content is copied next, and from whom. What a reader waits for goes first, then files up to 1 MiB, then
// the rest, each by revision. Four at once or more; of large ones one from each holder. One that only waits for the disk makes room
// for the next. A holder without progress for 5 s is left for the next one; when all failed, again after 1, 2, 4 … 60 s.
// Pure; the caller brings the time.
// Requirements: PRE-05, PRE-07.
#pragma once

#include "messages/files.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::transfer {

struct pull_wish {
  msg::blob what;
  msg::revision first;
  bool awaited = false; ///< somebody reads it now
};

struct pull_order {
  msg::blob what;
  std::string from; ///< raft id
  bool operator==(const pull_order&) const = default;
};

enum class pull_end : std::uint8_t {
  whole,
  stuck, ///< the holder is gone, or gives nothing
  wrong, ///< whole, with another digest: that holder is not asked for it again until it says anew that it holds it
};

class pull_plan {
public:
  using instant = std::chrono::steady_clock::time_point;
  static constexpr std::size_t at_once = 4;
  /// More than that for content that a reader waits for: he gives up long before a large copy ends.
  static constexpr std::size_t more_for_readers = 16;
  /// So many copies whose bytes have all come do not count: a slow disk holds the next ones up after that.
  static constexpr std::size_t more_for_syncs = 4;
  static constexpr std::chrono::seconds stuck_after{5};

  pull_plan();
  ~pull_plan();

  /// What is missing now; what is not in the list any more is forgotten.
  void want(const std::vector<pull_wish>& all);
  void note_holder(const msg::blob_id& id, const std::string& member);
  void forget_member(const std::string& member);
  /// All its bytes have come: it needs its holder no more.
  void arrived(const msg::blob_id& id);
  void ended(const msg::blob_id& id, pull_end how, instant now);

  /// What to begin now; it counts as under way until ended(). `active` is asked last.
  [[nodiscard]] std::vector<pull_order> next(const std::string& active, instant now,
                                             std::size_t most = at_once);
  /// Content whose holders are not known, to be asked for; at most `most`.
  [[nodiscard]] std::vector<msg::blob_id> without_holder(std::size_t most) const;
  /// True when every member that could hold it had it wrong, or said that it has none.
  [[nodiscard]] bool is_lost(const msg::blob_id& id) const;

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace holdfast::transfer
