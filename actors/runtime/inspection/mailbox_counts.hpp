// Counts an actor's messages by type and sender, so that its queue can be shown while its thread is blocked.
#pragma once

#include "actors/runtime/inspection/label.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>
#include <vector>

namespace holdfast::runtime {

class mailbox_counts {
public:
  struct row {
    std::uint64_t type = 0;
    label sender = nullptr;
    std::uint64_t total = 0;
    std::uint64_t queued = 0;
  };

  /// Any thread. An `anonymous` message does not carry its sender. Combinations beyond the table's size are not counted.
  void add(std::uint64_t type, label sender, bool anonymous);
  /// The actor's thread. `sender` is null for an anonymous message. Returns the sender, which for such a message is one
  /// of those that have queued its type.
  label remove(std::uint64_t type, label sender);
  /// The message of the last remove() stays in the mailbox.
  void undo_remove();
  /// The mailbox has been discarded.
  void clear();
  /// Any thread.
  [[nodiscard]] std::vector<row> rows() const;

private:
  struct slot {
    std::atomic<label> sender{nullptr}; ///< publishes the next two, which never change
    std::uint64_t type = 0;
    bool anonymous = false;
    std::atomic<std::uint64_t> added{0};
    std::atomic<std::uint64_t> removed{0};
  };

  /// The first slot in the probe sequence of `type` that is free or fits. Null if the table is full.
  slot* find(std::uint64_t type, const auto& fits);

  std::array<slot, 128> slots_;
  slot* last_removed_ = nullptr;
  std::mutex claim_mutex_;
};

} // namespace holdfast::runtime
