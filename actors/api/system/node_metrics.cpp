#include "actors/api/system/node_metrics.hpp"

#include "actors/audit/trail.hpp"
#include "actors/serving/port_metrics.hpp"
#include "util/wall_clock.hpp"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <utility>

namespace holdfast::api {

namespace {

/// Near enough: the program is loaded within milliseconds.
const std::int64_t process_began_ms = msg::wall_ms();

std::string seconds_of_us(std::uint64_t us) {
  return seconds(us * 1000);
}

/// One histogram, which is the sum of `seen` and `more`.
void write_latencies(text_writer& out, const std::string& name, std::vector<text_writer::label> labels,
                     const runtime::latency_buckets::snapshot& seen, const runtime::latency_buckets::snapshot& more = {}) {
  const auto& bounds = runtime::latency_buckets::bounds_us;
  std::uint64_t count = 0;
  for (std::size_t at = 0; at < seen.counts.size(); ++at) {
    count += seen.counts[at] + more.counts[at];
    auto bound = at < bounds.size() ? seconds_of_us(bounds[at]) : "+Inf";
    bound.erase(bound.find_last_not_of('0') + 1); // as Prometheus writes it: queries compare the text
    bound.erase(bound.find_last_not_of('.') + 1);
    labels.emplace_back("le", bound);
    out.sample(name + "_bucket", labels, std::to_string(count));
    labels.pop_back();
  }
  out.sample(name + "_sum", labels, seconds_of_us(seen.sum_us + more.sum_us));
  out.sample(name + "_count", labels, std::to_string(count));
}

std::uint64_t open_descriptors() {
  struct stat folder {};
  if (::stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0) // Linux 6.2 and later count them
    return static_cast<std::uint64_t>(folder.st_size);
  std::error_code failed;
  std::uint64_t count = 0;
  for (std::filesystem::directory_iterator at("/proc/self/fd", failed), end; !failed && at != end;
       at.increment(failed))
    ++count;
  return count;
}

} // namespace

member_labels::member_labels(const msg::consensus_status* status, const node_figures& figures) {
  if (status != nullptr) {
    for (const auto& row : status->rows) {
      const bool unique = std::ranges::count(status->rows, row.name, &msg::member_row::name) == 1;
      labels_[row.consensus_id] = unique && !row.name.empty() ? row.name : row.consensus_id;
    }
  }
  for (const auto& [raft_id, consensus_id] : figures.consensus_ids) {
    auto label = member(consensus_id);
    labels_[raft_id] = std::move(label);
  }
}

std::string member_labels::member(const std::string& id) const {
  const auto found = labels_.find(id);
  return found == labels_.end() ? id : found->second;
}

void write_node_metrics(text_writer& out, const node_figures& figures) {
  out.head("holdfast_build_info", "gauge", "Running version, installed version and log format.");
  out.value("holdfast_build_info",
            {{"version", HOLDFAST_VERSION},
             {"installed", figures.installed.version},
             {"format", std::to_string(figures.format)}},
            "1");
  out.single("holdfast_consensus_elections_total", "counter",
             "Terms in which this node came to know a leader.", figures.elections);
  out.single("holdfast_log_lines_lost_total", "counter",
             "Log lines dropped because standard error was blocked.", figures.log_lines_lost);
  const auto& use = figures.space_use;
  out.single("holdfast_data_bytes", "gauge", "Memory of the stored data and its indexes.", use.data);
  out.single("holdfast_data_limit_bytes", "gauge", "Growth of the stored data beyond this is refused.", use.limit);
  out.head("holdfast_wal_sync_seconds", "histogram", "Syncs of the log.");
  write_latencies(out, "holdfast_wal_sync_seconds", {}, figures.syncs);
}

void write_port_metrics(text_writer& out) {
  const auto& own = serving::api_port_metrics;
  std::string name = "holdfast_request_seconds";
  out.head(name, "histogram", "Requests for objects on the API port, without streams, long polls and files.");
  write_latencies(out, name, {{"kind", "read"}}, own.direct.read.take(), own.for_member.read.take());
  write_latencies(out, name, {{"kind", "write"}}, own.direct.write.take(), own.for_member.write.take());
  write_latencies(out, name, {{"kind", "forwarded"}}, own.forwarded.read.take(), own.forwarded.write.take());
  const std::array ports{&serving::api_port_metrics, &serving::etcd_port_metrics, &serving::boot_port_metrics};
  name = "holdfast_port_request_seconds";
  out.head(name, "histogram", "Latency for this member's clients, without streams, long polls and file transfers.");
  for (const auto* port : ports) {
    write_latencies(out, name, {{"port", port->name}, {"kind", "read"}}, port->direct.read.take(), port->forwarded.read.take());
    if (port != &serving::boot_port_metrics)
      write_latencies(out, name, {{"port", port->name}, {"kind", "write"}}, port->direct.write.take(), port->forwarded.write.take());
  }
  name = "holdfast_port_requests_total";
  out.head(name, "counter", "Requests of this member's clients, without health probes and cluster administration.");
  for (const auto* port : ports)
    out.value(name, "port", port->name, std::to_string(port->requests.load()));
  name = "holdfast_port_errors_total";
  out.head(name, "counter", "Those requests that ended in an error, by who caused it.");
  for (const auto* port : ports) {
    out.value(name, {{"port", port->name}, {"fault", "client"}}, std::to_string(port->client_errors.load()));
    out.value(name, {{"port", port->name}, {"fault", "server"}}, std::to_string(port->server_errors.load()));
  }
  name = "holdfast_audit_lines_dropped_total";
  out.head(name, "counter", "Audit lines dropped at a rate limit, or because the log had no room.");
  for (std::size_t at = 0; at < audit::category_names.size(); ++at)
    out.value(name, "category", audit::category_names.at(at), std::to_string(audit::dropped_lines(static_cast<audit::category>(at))));
}

void write_member_metrics(text_writer& out, const msg::consensus_status& status,
                          const member_labels& labels) {
  out.single("holdfast_consensus_voters", "gauge", "Members that vote.", status.voters);
  out.single("holdfast_consensus_has_leader", "gauge", "1 while this node knows a leader.",
             status.leader_id.empty() ? 0 : 1);
  out.head("holdfast_loop_late_seconds", "gauge", "Maximum event loop delay in the last second.");
  out.value("holdfast_loop_late_seconds", {}, seconds_of_us(status.own.loop_late_us));
  if (status.own.disk_size != 0) {
    out.single("holdfast_disk_free_bytes", "gauge", "Free space on the file system of the log.",
               status.own.disk_free);
    out.single("holdfast_disk_size_bytes", "gauge", "Size of that file system.", status.own.disk_size);
  }
  out.head("holdfast_peer_link_up", "gauge", "1 while the link to that member is up.");
  for (const auto& row : status.rows) {
    if (row.consensus_id != status.node_id)
      out.value("holdfast_peer_link_up", "peer", labels.member(row.consensus_id), row.offline ? "0" : "1");
  }
  out.head("holdfast_peer_behind_entries", "gauge",
           "Replication lag of a member in entries; reported by the leader only.");
  for (const auto& row : status.progress)
    out.value("holdfast_peer_behind_entries", "peer", labels.member(row.id), std::to_string(row.behind));
  out.head("holdfast_peer_silent_seconds", "gauge",
           "Time since a member last responded; reported by the leader only.");
  for (const auto& row : status.progress)
    out.value("holdfast_peer_silent_seconds", "peer", labels.member(row.id), signed_seconds(row.silent_ms));
}

/// One rule may hold of several members, and is one sample for each severity.
void write_findings(text_writer& out, const std::vector<msg::standing_finding>& findings) {
  std::set<std::pair<std::string_view, std::string_view>> standing;
  for (const auto& one : findings)
    standing.emplace(one.rule, one.severity);
  out.head("holdfast_finding", "gauge",
           "1 while this member has a finding of that rule; see `holdfast status` for the remedy.");
  for (const auto& [rule, severity] : standing)
    out.value("holdfast_finding", {{"rule", rule}, {"severity", severity}}, "1");
  std::set<std::pair<std::string_view, std::string_view>> explained;
  for (const auto& one : findings) {
    const auto is_unexplained = [&one](const auto& other) { return other.rule == one.rule && other.cause.empty(); };
    if (std::ranges::none_of(findings, is_unexplained))
      explained.emplace(one.rule, one.cause);
  }
  out.head("holdfast_finding_cause", "gauge", "1 while this member's findings of that rule follow from another finding.");
  for (const auto& [rule, cause] : explained)
    out.value("holdfast_finding_cause", {{"rule", rule}, {"cause", cause}}, "1");
}

void write_process_metrics(text_writer& out) {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  const auto us = [](const timeval& time) {
    return static_cast<std::uint64_t>(time.tv_sec * 1'000'000 + time.tv_usec);
  };
  out.head("process_cpu_seconds_total", "counter", "User and system time.");
  out.value("process_cpu_seconds_total", {}, seconds_of_us(us(used.ru_utime) + us(used.ru_stime)));
  std::uint64_t mapped = 0;
  std::uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> mapped >> resident;
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  out.single("process_virtual_memory_bytes", "gauge", "Memory that is mapped.", mapped * page);
  out.single("process_resident_memory_bytes", "gauge", "Memory that is resident.", resident * page);
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  out.single("process_open_fds", "gauge", "Open file descriptors.", open_descriptors());
  out.single("process_max_fds", "gauge", "Maximum number of open file descriptors.", files.rlim_cur);
  out.head("process_start_time_seconds", "gauge", "Process start time, in Unix time.");
  out.value("process_start_time_seconds", {}, signed_seconds(process_began_ms));
}

} // namespace holdfast::api
