// The checkers of the etcd protocol's guarantees. Pure.
//
// Revisions state the order of all changes, so no order is searched for: the requests are replayed on a model, revision
// by revision. A revision that no response names is taken from the watchers. It must then be the effect of a request
// with an unknown outcome, or the end of a lease.
#pragma once

#include "tools/chaos/checks/etcd_model.hpp"

namespace holdfast::chaos {

struct etcd_findings {
  std::string summary;
  std::vector<std::string> violations; ///< the first ones, a line each
  std::vector<std::string> missing;    ///< what the history would need to be judged

  void violation(std::string text) {
    if (constexpr std::size_t most = 10; violations.size() < most)
      violations.push_back(std::move(text));
  }
  void require(std::size_t seen, std::size_t least, const std::string& what) {
    if (seen < least)
      missing.push_back("too little to judge: " + std::to_string(seen) + " " + what + ", expected at least " +
                        std::to_string(least));
  }
};

struct etcd_revision {
  etcd_keys changes;
  std::int64_t seen = 0; ///< when a client first learned of this revision or a later one
};
using etcd_revisions = std::map<std::int64_t, etcd_revision>;

struct etcd_replay {
  etcd_revisions revisions;
  etcd_findings findings;
};

/// Each change has a revision of its own, revisions follow real time, and each response is the model's at its revision.
/// Each key is also checked as a register, which relies on neither revisions nor watchers.
[[nodiscard]] etcd_replay check_etcd_serializable(const etcd_history& all);

/// Unless revoked, a lease and its keys last for the TTL from the call of each acknowledged grant or keep-alive. By the
/// final revision, all are gone.
[[nodiscard]] etcd_findings check_etcd_leases(const etcd_history& all, const etcd_revisions& revisions);

/// Each stream delivers whole revisions, each once and in order, and is canceled only by a compaction that a client
/// requested. Each watcher reaches the final revision.
[[nodiscard]] etcd_findings check_etcd_watches(const etcd_history& all, const etcd_revisions& revisions);

} // namespace holdfast::chaos
