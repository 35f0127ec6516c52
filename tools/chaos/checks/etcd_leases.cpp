#include "tools/chaos/checks/etcd_checks.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::chaos {

namespace {

/// Proof that a lease had ended by then.
struct lease_end {
  std::int64_t seen = 0;
  std::string proof;
};

struct lease_life {
  const lease_operation* renewal = nullptr; ///< the acknowledged grant or keep-alive that promises the most
  std::size_t keep_alives = 0;
  std::int64_t revoke_called = std::numeric_limits<std::int64_t>::max();
  const lease_operation* revoked = nullptr; ///< acknowledged
  bool reported_gone = false;
  std::int64_t keys_deleted = 0; ///< the first revision that deleted one
  std::vector<lease_end> ends;
};
using lease_lives = std::map<std::int64_t, lease_life>;

std::int64_t promised_until(const lease_operation& renewal) {
  return renewal.call.called + renewal.ttl * 1'000'000'000;
}

void add_lease_operation(const lease_operation& op, lease_life& life) {
  if (op.gone) {
    life.reported_gone = true;
    life.ends.push_back({op.call.returned, describe(op)});
  } else if (op.verb == lease_verb::revoke && op.call.outcome != op_outcome::refused) {
    life.revoke_called = std::min(life.revoke_called, op.call.called);
    if (op.call.ok())
      life.revoked = &op;
  } else if (op.call.ok() && (op.verb == lease_verb::grant || op.verb == lease_verb::keep_alive)) {
    life.keep_alives += op.verb == lease_verb::keep_alive ? 1 : 0;
    if (life.renewal == nullptr || promised_until(op) > promised_until(*life.renewal))
      life.renewal = &op;
  }
}

/// Returns the last state. Clients never delete a key that has a lease, so each such deletion is the lease's end.
etcd_state add_key_deletions(const etcd_revisions& revisions, lease_lives& lives) {
  etcd_state state;
  for (const auto& [revision, one] : revisions) {
    for (const auto& change : one.changes) {
      const auto before = state.find(change.name);
      if (!change.is_deletion() || before == state.end() || before->second.lease == 0)
        continue;
      auto& life = lives[before->second.lease];
      life.ends.push_back({one.seen, fmt::format("{} deleted at revision {}", change.name, revision)});
      if (life.keys_deleted == 0)
        life.keys_deleted = revision;
    }
    apply_changes(one.changes, state);
  }
  return state;
}

void check_lease_end(std::int64_t lease, const lease_life& life, etcd_findings& out) {
  const auto first = std::ranges::min_element(life.ends, {}, &lease_end::seen);
  if (first != life.ends.end() && first->seen < std::min(promised_until(*life.renewal), life.revoke_called))
    out.violation(fmt::format("lease {} ended at least {} ms early: {}, after {}", lease,
                              (promised_until(*life.renewal) - first->seen) / 1'000'000, first->proof,
                              describe(*life.renewal)));
  if (life.revoked != nullptr && life.keys_deleted > life.revoked->call.revision)
    out.violation(
        fmt::format("keys lasted until revision {} after {}", life.keys_deleted, describe(*life.revoked)));
}

} // namespace

etcd_findings check_etcd_leases(const etcd_history& all, const etcd_revisions& revisions) {
  lease_lives lives;
  for (const auto& op : all.leases)
    add_lease_operation(op, lives[op.lease]);
  const auto state = add_key_deletions(revisions, lives);
  std::erase_if(lives, [](const auto& one) { return one.second.renewal == nullptr; });

  etcd_findings out;
  std::size_t keep_alives = 0;
  std::size_t expired = 0;
  for (const auto& [lease, life] : lives) {
    check_lease_end(lease, life, out);
    if (all.final_revision != 0 && !life.reported_gone && life.revoked == nullptr)
      out.violation(fmt::format("lease {} never expired after {}", lease, describe(*life.renewal)));
    keep_alives += life.keep_alives;
    expired +=
        life.keys_deleted != 0 && life.revoke_called == std::numeric_limits<std::int64_t>::max() ? 1 : 0;
  }
  for (const auto& [name, key] : state) {
    if (all.final_revision != 0 && key.lease != 0)
      out.violation(fmt::format("{} of the abandoned lease {} was never deleted", name, key.lease));
  }
  out.summary = fmt::format("{} leases, {} keep-alives, {} expired with their keys", lives.size(),
                            keep_alives, expired);
  out.require(keep_alives, 2, "acknowledged keep-alives");
  out.require(expired, 1, "leases that expired with their keys");
  return out;
}

} // namespace holdfast::chaos
