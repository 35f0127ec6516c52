// Orders the waiters for a lock. Each keeps a key with a lifetime below locks/NAME/.queue/, and the lowest revision goes first.
//
// This decides only who tries next. The lock's own key excludes, so clients that do not queue remain safe. Blocking.
#pragma once

#include "tools/runner/fence.hpp"
#include "tools/runner/member_client.hpp"

namespace holdfast::cli {

class lock_queue {
public:
  lock_queue(member_client& client, std::string lock_key);

  /// Waits up to `wait` for a change of the lock or its waiters. Throws as member_client::call().
  void update(std::chrono::milliseconds wait);
  /// As of the last update(): the lock is free, and nobody has waited longer.
  [[nodiscard]] bool is_own_turn() const;
  /// 0: free.
  [[nodiscard]] std::uint64_t lock_revision() const { return lock_revision_; }
  /// Joins the queue, or renews the place in it. A client that may not write there waits without a place.
  void keep_place(const std::string& identity);
  /// If this fails, the place expires.
  void leave();

private:
  member_client& client_;
  std::string lock_key_;
  std::string own_key_;
  std::string cursor_;
  std::uint64_t store_revision_ = 0;
  std::uint64_t lock_revision_ = 0;
  std::map<std::string, std::uint64_t> waiters_; ///< revisions by key
  std::uint64_t own_revision_ = 0;
  boot_time renew_at_{0};
  bool refused_ = false;
};

} // namespace holdfast::cli
