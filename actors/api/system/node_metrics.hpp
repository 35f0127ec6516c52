// The metrics that alerts and the dashboard are made of: program and process, the other members, the disk, latencies.
// Names stay once they are released.
#pragma once

#include "actors/api/system/metrics_writer.hpp"
#include "actors/runtime/latency_buckets.hpp"
#include "messages/actors.hpp"
#include "messages/console.hpp"
#include "messages/installed_program.hpp"
#include "store/space/report.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace holdfast::api {

/// What the daemon counts outside the API.
struct node_figures {
  msg::installed_program installed;
  std::uint64_t format = 1;         ///< that the cluster's log is written in
  std::uint64_t elections = 0;      ///< terms in which this node came to know a leader, since it started
  std::uint64_t log_lines_lost = 0; ///< that stderr did not take
  runtime::latency_buckets::snapshot syncs;         ///< of the log
  std::map<std::string, std::string> consensus_ids; ///< by raft id
  space::report space_use{};
};

/// What the fast path has done in this life of the API.
struct fast_figures {
  std::vector<std::uint64_t> answered; ///< by request loop; a further one tells within a second
  std::uint64_t contests = 0;          ///< losses after which the writers of an object met at the first loop
};

/// The labels of members. Pure.
class member_labels {
public:
  /// `status` may be null.
  member_labels(const msg::consensus_status* status, const node_figures& figures);
  /// The name of the member with that ConsensusID or raft id. The ConsensusID stands in for a name that is not known, or that
  /// another member has too: Prometheus drops a second sample with the same labels.
  [[nodiscard]] std::string member(const std::string& id) const;

private:
  std::map<std::string, std::string> labels_;
};

/// Pure.
void write_node_metrics(text_writer& out, const node_figures& figures);
/// Reads serving/port_metrics.hpp and the audit trail.
void write_port_metrics(text_writer& out);
/// Pure.
void write_member_metrics(text_writer& out, const msg::consensus_status& status, const member_labels& labels);
/// Pure.
void write_findings(text_writer& out, const std::vector<msg::standing_finding>& findings);
/// The process_* of Prometheus's client libraries. Reads /proc/self.
void write_process_metrics(text_writer& out);

} // namespace holdfast::api
