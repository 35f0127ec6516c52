// A lock is the key locks/NAME with a lifetime. Its revision is the fencing token.
#pragma once

#include "tools/runner/fence.hpp"
#include "tools/runner/locks/lock_queue.hpp"

#include <thread>

namespace holdfast::cli {

/// From 1 s to one day. Throws failure.
[[nodiscard]] std::chrono::milliseconds parse_lock_ttl(const std::string& word);

/// How long a holder waits for one member.
[[nodiscard]] std::chrono::milliseconds lock_request_limit(std::chrono::milliseconds ttl);

class cluster_lock {
public:
  cluster_lock(const client_options& options, const std::string& name, std::chrono::milliseconds ttl);

  /// If another holder has it, waits up to `wait` for its release. Throws as member_client::call().
  [[nodiscard]] bool try_acquire(std::chrono::milliseconds wait);
  /// The same, after the earlier callers of this function. Call leave_queue() when giving up.
  [[nodiscard]] bool try_acquire_in_turn(std::chrono::milliseconds wait);
  void leave_queue();
  /// Of whoever holds it; 0 if nobody does.
  [[nodiscard]] std::uint64_t current_token();
  /// Adds the deadline and HOLDFAST_FENCE.
  [[nodiscard]] fence_options fenced(fence_options options) const;
  /// Renews the lock and extends the fence. Call nothing else until the thread is destroyed.
  [[nodiscard]] std::jthread keep_renewing(const fenced_process& process);
  /// Deletes the key if the program is known to be gone. Otherwise, or on an error, the key is left to expire.
  void release(bool program_gone);

  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  /// As last seen while waiting.
  [[nodiscard]] const std::string& holder() const { return holder_; }
  [[nodiscard]] bool held_on_this_host() const;

private:
  [[nodiscard]] bool create_key();
  [[nodiscard]] bool read_holder();
  [[nodiscard]] bool renew();
  /// The active counts a whole ttl from a later moment. The remaining tenth covers different clock rates.
  [[nodiscard]] boot_time deadline() const { return granted_ + ttl_ * 9 / 10; }
  [[nodiscard]] boot_time renewal_due() const { return granted_ + ttl_ / 6; }

  member_client client_;
  std::string key_;
  std::chrono::milliseconds ttl_;
  std::string identity_; ///< the value of the key; new for each acquisition
  std::string holder_;
  std::uint64_t holder_revision_ = 0; ///< of the key from which `holder_` was read
  std::string cursor_;
  lock_queue queue_;
  std::uint64_t revision_ = 0;
  boot_time granted_{0}; ///< when the last successful request was first sent
};

} // namespace holdfast::cli
