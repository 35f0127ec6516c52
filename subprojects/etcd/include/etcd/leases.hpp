// Leases in the keyspace, and their deadlines on the active member.
//
// Renewals are not logged. Each active member first raises head.term and then starts every lifetime anew. Its expiries are
// conditional on the head, and it confirms a renewal only after a commit or a linearizable read has shown its own term.
// So no earlier member can expire a renewed lease, and every later one starts counting after the renewal.
#pragma once

#include "etcd/versions.hpp"

#include <chrono>
#include <deque>
#include <set>
#include <unordered_map>

namespace holdfast::etcd {

using time_point = std::chrono::steady_clock::time_point;

[[nodiscard]] std::optional<lease_record> find_lease(const keyspace& keys, std::int64_t id);
/// In key order.
[[nodiscard]] std::vector<std::string> keys_of_lease(const keyspace& keys, std::int64_t id);
/// Returns the granted TTL. `id` is not 0. Throws status.
std::int64_t grant_lease(keyspace& keys, std::int64_t id, std::int64_t ttl_s);
/// The same with another limit on the number of leases.
std::int64_t grant_lease(keyspace& keys, std::int64_t id, std::int64_t ttl_s, std::uint64_t most);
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
  /// Takes those notes back, to be given again when their batch has been committed.
  [[nodiscard]] std::set<std::int64_t> take_grants() { return std::exchange(granted_, {}); }
  void forget(std::int64_t id);

  /// Nothing if it is not counted yet.
  [[nodiscard]] std::optional<time_point> deadline_of(std::int64_t id) const;
  /// The earliest first. They stay due until their revocation is committed.
  [[nodiscard]] std::vector<std::int64_t> due(time_point now, std::size_t most) const;
  /// As due(). Until the next call, due() returns no others.
  std::vector<std::int64_t> select_due(time_point horizon, std::size_t most);
  [[nodiscard]] time_point next() const { return queue_.empty() ? time_point::max() : queue_.begin()->first; }

private:
  std::set<std::int64_t> granted_;
  std::unordered_map<std::int64_t, time_point> deadlines_;
  std::set<std::pair<time_point, std::int64_t>> queue_;
  std::pair<time_point, std::int64_t> last_selected_{time_point::max(), 0};
};

/// Takes renewals while batches are evaluated, perhaps on another thread, or committed. No batch expires a lease within its
/// TTL after note() has returned true.
class renewal_book {
public:
  /// False if an open batch may create or end the lease. A later batch must then judge the renewal.
  [[nodiscard]] bool note(std::int64_t id, time_point now);
  /// Passes the noted renewals on.
  void apply(lease_timers& timers, const keyspace& committed);

  /// Chooses the leases that the batch may expire, among those whose deadline is not after `horizon`.
  void begin_batch(lease_timers& timers, const keyspace& committed, time_point horizon);
  /// Call it before `batch` is proposed, because another member may show its changes before this one does.
  void note_proposal(const keyspace& batch, const keyspace& committed);
  void note_grants(const std::set<std::int64_t>& ids) { unsettled_.back().insert(ids.begin(), ids.end()); }
  /// The oldest open batch has been committed or has failed.
  void end_batch();
  /// Only the oldest `count` of the open batches have been proposed.
  void keep_batches(std::size_t count) { unsettled_.resize(count); }

private:
  [[nodiscard]] bool is_unsettled(std::int64_t id) const;

  std::map<std::int64_t, time_point> renewed_;
  std::deque<std::set<std::int64_t>> unsettled_; ///< for each open batch, oldest first
};

/// Shares limits::reserved_leases among users. Leases have no stored owner, so each active member counts its own grants.
class lease_reserve {
public:
  /// The number of leases up to which `user` may grant `id`.
  [[nodiscard]] std::uint64_t limit_for(const keyspace& keys, std::string_view user, std::int64_t id);

private:
  std::map<std::string, std::set<std::int64_t>> granted_; ///< some may have ended
};

} // namespace holdfast::etcd
