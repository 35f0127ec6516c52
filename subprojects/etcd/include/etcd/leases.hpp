// Leases in the keyspace, and their deadlines on the active member.
//
// Renewals are not logged. Each active member first raises head.term and then starts every lifetime anew. Its expiries are
// conditional on the head, and it confirms a renewal only after a commit or a linearizable read has shown its own term.
// So no earlier member can expire a renewed lease, and every later one starts counting after the renewal.
#pragma once

#include "etcd/versions.hpp"

#include <chrono>
#include <set>
#include <unordered_map>

namespace holdfast::etcd {

using time_point = std::chrono::steady_clock::time_point;

[[nodiscard]] std::optional<lease_record> find_lease(const keyspace& keys, std::int64_t id);
/// In key order.
[[nodiscard]] std::vector<std::string> keys_of_lease(const keyspace& keys, std::int64_t id);
/// Returns the granted TTL. `id` is not 0. Throws status.
std::int64_t grant_lease(keyspace& keys, std::int64_t id, std::int64_t ttl_s);
/// Deletes the lease's keys at one revision. Throws status.
void revoke_lease(keyspace& keys, std::int64_t id);

class lease_timers {
public:
  /// Starts a full lifetime, unless the lease has a later deadline.
  void start(std::int64_t id, std::int64_t ttl_s, time_point now);
  /// The same for every lease. Forgets all others.
  void start_all(const keyspace& keys, time_point now);
  /// Follows the grants and revocations among changes that have been committed.
  void follow(const keyspace& committed, time_point now);
  /// Tells the next follow() of a grant, which it cannot see if the same batch has revoked a lease with that ID.
  void note_grant(std::int64_t id) { granted_.insert(id); }
  void forget(std::int64_t id);

  /// Nothing if it is not counted yet.
  [[nodiscard]] std::optional<time_point> deadline_of(std::int64_t id) const;
  /// The earliest first. They stay due until their revocation is committed.
  [[nodiscard]] std::vector<std::int64_t> due(time_point now, std::size_t most) const;
  [[nodiscard]] time_point next() const { return queue_.empty() ? time_point::max() : queue_.begin()->first; }

private:
  std::set<std::int64_t> granted_;
  std::unordered_map<std::int64_t, time_point> deadlines_;
  std::set<std::pair<time_point, std::int64_t>> queue_;
};

} // namespace holdfast::etcd
