#include "actors/api/system/metrics.hpp"

#include "objects/kinds.hpp"
#include "objects/model/model.hpp"
#include "store/backup_record.hpp"
#include "store/key_records.hpp"
#include "util/wall_clock.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

namespace holdfast::api {

namespace {

void write_actors(text_writer& out, const std::vector<msg::actor_row>& rows) {
  struct column {
    const char* name;
    const char* kind;
    const char* help;
    std::string (*read)(const msg::actor_row&);
  };
  const column columns[] = {
      {"holdfast_actor_messages_total", "counter", "Messages handled.",
       [](const msg::actor_row& row) { return std::to_string(row.messages); }},
      {"holdfast_actor_busy_seconds_total", "counter", "Time spent in handlers.",
       [](const msg::actor_row& row) { return seconds(row.busy_ns); }},
      {"holdfast_actor_longest_seconds", "gauge", "Longest single message.",
       [](const msg::actor_row& row) { return seconds(row.longest_ns); }},
      {"holdfast_actor_mailbox", "gauge", "Messages waiting.",
       [](const msg::actor_row& row) { return std::to_string(row.mailbox); }},
      {"holdfast_actor_restarts_total", "counter", "Restarts.",
       [](const msg::actor_row& row) { return std::to_string(row.restarts); }},
      {"holdfast_actor_up", "gauge", "1 while the actor runs.",
       [](const msg::actor_row& row) { return std::string(row.state == "running" ? "1" : "0"); }},
  };
  for (const auto& one : columns) {
    out.head(one.name, one.kind, one.help);
    for (const auto& row : rows)
      out.value(one.name, "actor", row.name, one.read(row));
  }
}

void write_consensus(text_writer& out, const msg::consensus_status& status) {
  out.single("holdfast_consensus_term", "gauge", "Current term.", status.term);
  out.single("holdfast_consensus_last_index", "gauge", "Last log index.", status.last_index);
  out.single("holdfast_consensus_durable_index", "gauge", "Last index on this node's disk.",
             status.durable_index);
  out.single("holdfast_consensus_commit_index", "gauge", "Last committed index.", status.commit_index);
  out.single("holdfast_consensus_applied_index", "gauge", "Last applied index.", status.applied_index);
  out.single("holdfast_consensus_members", "gauge", "Members known.", status.members.size());
  out.single("holdfast_backup_bytes", "gauge", "Disk taken by data from before enrolments.",
             status.backup_bytes);
  out.single("holdfast_consensus_leader", "gauge", "1 on the leader.", status.leads() ? 1 : 0);
  out.head("holdfast_active_changes_total", "counter",
           "Changes of the active member that this node saw, by cause.");
  for (auto cause : msg::
           move_causes) { // all of them, since an alarm misses the first step of a series that begins with it
    cause = cause.empty() ? msg::cause_lost : cause;
    const auto found = status.active_changes.find(std::string(cause));
    if (cause != "crashes") // that member was never active
      out.value("holdfast_active_changes_total", "rule", cause,
                std::to_string(found == status.active_changes.end() ? 0 : found->second));
  }
}

void write_services(text_writer& out, const std::vector<msg::service_status>& all) {
  const auto column = [&](const char* name, const char* kind, const char* help, const auto& read) {
    out.head(name, kind, help);
    for (const auto& one : all)
      out.value(name, "service", one.name, std::to_string(static_cast<std::uint64_t>(read(one))));
  };
  column("holdfast_service_running", "gauge", "1 while the service runs on this node.",
         [](const auto& one) { return one.state == "running"; });
  column("holdfast_service_failing", "gauge", "1 while the service fails on this node.",
         [](const auto& one) { return one.failing; });
  column("holdfast_service_config_rejected", "gauge", "1 while its newest configuration is not fully in use.",
         [](const auto& one) { return !one.config_error.empty(); });
  column("holdfast_service_restarts_total", "counter", "Unexpected exits, and restarts after failed checks.",
         [](const auto& one) { return one.restarts; });
}

void write_vip(text_writer& out, const msg::vip_status& vip) {
  const auto flag = [&out](const char* name, const char* help, bool on) {
    out.single(name, "gauge", help, on ? 1 : 0);
  };
  flag("holdfast_vip_holding", "1 while the virtual IP is on this node.", vip.holding);
  flag("holdfast_vip_guard_ready", "1 while the virtual IP guard is ready.", vip.guard_ready);
  flag("holdfast_vip_link_up", "1 while the interface is up and has a carrier.", vip.link_up);
  flag("holdfast_vip_fit", "1 while this node is able to hold the virtual IP.", vip.trouble.empty());
  out.single("holdfast_vip_epoch", "gauge", "Term of the last lease update.", vip.epoch);
  out.head("holdfast_vip_lease_left_seconds", "gauge", "Time remaining on this node's lease.");
  constexpr std::uint64_t ns_per_ms = 1000000;
  out.value("holdfast_vip_lease_left_seconds", {},
            seconds(static_cast<std::uint64_t>(vip.lease_left_ms) * ns_per_ms));
  const auto count = [&out](const char* name, const char* help, std::uint64_t number) {
    out.single(name, "counter", help, number);
  };
  count("holdfast_vip_taken_total", "Times this node acquired the virtual IP.", vip.taken);
  count("holdfast_vip_released_total", "Times the virtual IP was released on request.", vip.released);
  count("holdfast_vip_lost_total", "Times the guard removed the virtual IP because the lease expired.",
        vip.lapsed);
  count("holdfast_vip_restored_total", "Times the virtual IP was restored after external removal.",
        vip.restored);
  count("holdfast_vip_strays_total", "Times a stale virtual IP was removed from this node.", vip.strays);
  count("holdfast_vip_conflicts_total", "Address conflicts detected while holding the virtual IP.",
        vip.conflicts);
  count("holdfast_vip_announcements_total", "Announcements sent.", vip.announcements);
  count("holdfast_vip_guard_deaths_total", "Guards that died and were replaced.", vip.guard_restarts);
  count("holdfast_vip_tickets_taken_total", "Release tickets accepted.", vip.tickets_taken);
  count("holdfast_vip_tickets_repeated_total", "Duplicate release tickets.", vip.tickets_repeated);
  count("holdfast_vip_tickets_relayed_total", "Release tickets forwarded to the other members.",
        vip.tickets_relayed);
  count("holdfast_vip_tickets_refused_total", "Release tickets refused.", vip.tickets_refused);
}

/// Roots, certificates and the token. Times are since the Unix epoch, so that an alarm compares them with its own.
void write_trust(text_writer& out, const metrics_input& input, const member_labels& labels) {
  const auto& trust = *input.trust;
  const auto& member = input.member_trust;
  out.head("holdfast_trust_root_ends_seconds", "gauge", "Expiry of a cluster trust root (CA), in Unix time.");
  for (const auto& root : trust.roots)
    out.value("holdfast_trust_root_ends_seconds",
              {{"root", std::to_string(root.number)}, {"signs", root.signs ? "true" : "false"}},
              std::to_string(root.ends_s));
  if (trust.token_ends_s != 0)
    out.single("holdfast_cluster_token_ends_seconds", "gauge", "Expiry of the cluster token, in Unix time.",
               static_cast<std::uint64_t>(trust.token_ends_s));
  out.single("holdfast_trust_members_behind", "gauge",
             "Connected members that do not trust the newest root yet.", trust.behind.size());
  out.head("holdfast_trust_rotations_total", "counter", "Trust roots made by this node, by cause.");
  for (const auto& [why, count] : trust.rotations)
    out.value("holdfast_trust_rotations_total", "why", why, std::to_string(count));
  out.single("holdfast_trust_renewed_total", "counter", "Times another member gave this one newer roots.",
             member.renewed);
  out.head("holdfast_trust_refused_total", "counter", "Peer certificates rejected, by reason.");
  for (const auto& [why, count] : member.refused)
    out.value("holdfast_trust_refused_total", "why", why, std::to_string(count));
  out.head("holdfast_peer_clock_offset_seconds", "gauge", "How far a member's clock is ahead of this one's.");
  for (const auto& [peer, ms] : member.clocks_ahead)
    out.value("holdfast_peer_clock_offset_seconds", "peer", labels.member(peer), signed_seconds(ms));
}

void write_certificates(text_writer& out, const metrics_input& input) {
  out.head("holdfast_certificate_ends_seconds", "gauge",
           "Expiry of a certificate of this node, in Unix time.");
  const std::pair<const char*, std::int64_t> rows[] = {{"api", input.api_certificate_ends_s},
                                                       {"member", input.member_trust.certificate_ends_s}};
  for (const auto& [which, ends] : rows) {
    if (ends != 0)
      out.value("holdfast_certificate_ends_seconds", "which", which, std::to_string(ends));
  }
}

/// What grows with use, and the limits of it.
void write_store(text_writer& out, const msg::object_view& view) {
  out.head("holdfast_objects", "gauge", "Objects in the store.");
  for (const auto& desc : all_kinds())
    out.value("holdfast_objects", "prefix", desc.name, std::to_string(view.count(desc.name)));
  out.single("holdfast_keys", "gauge", "Keys in the store.", view.count(msg::keys_prefix));
  out.single("holdfast_key_bytes", "gauge", "Used part of the quota of keys.",
             view.sum(msg::key_sizes_prefix));
  out.single("holdfast_job_log_bytes", "gauge", "Total size of all job logs.",
             installed_model().log_bytes(view));
  out.single("holdfast_job_log_limit_bytes", "gauge", "Size limit for all job logs.",
             installed_model().log_limit_bytes);
  if (const auto made_ms = static_cast<std::int64_t>(msg::read_backup_record(view).made_ms); made_ms != 0) {
    out.head("holdfast_backup_age_seconds", "gauge", "Time since the backup timer last completed a backup.");
    out.value("holdfast_backup_age_seconds", {},
              signed_seconds(std::max<std::int64_t>(msg::wall_ms() - made_ms, 0)));
  }
  const auto* measured = dynamic_cast<const msg::measured_view*>(&view);
  if (measured == nullptr)
    return;
  const auto usage = measured->usage();
  out.single("holdfast_store_nodes", "gauge", "Map nodes in memory, those of old versions included.",
             usage.nodes);
  out.single("holdfast_store_nodes_waiting", "gauge", "Parts of old versions that wait to be freed.",
             usage.waiting);
  out.single("holdfast_store_answers", "gauge", "Responses cached for retries with an Idempotency-Key.",
             usage.answers);
  out.single("holdfast_store_answers_bytes", "gauge", "Size of the cached responses.", usage.answer_bytes);
}

void write_files(text_writer& out, const msg::files_status& files) {
  const auto gauge = [&out](const char* name, const char* help, std::uint64_t number) {
    out.single(name, "gauge", help, number);
  };
  const auto count = [&out](const char* name, const char* help, std::uint64_t number) {
    out.single(name, "counter", help, number);
  };
  gauge("holdfast_files_names", "Names of files, ISOs, plugins and long job logs.", files.own.names);
  gauge("holdfast_files_bytes", "Distinct content that these names refer to.", files.own.bytes);
  gauge("holdfast_files_missing", "Contents that are not on this node yet.", files.own.missing);
  gauge("holdfast_files_missing_bytes", "Size of the content missing on this node.", files.own.missing_bytes);
  gauge("holdfast_files_free_bytes", "Disk space available for files on this node.", files.own.free_bytes);
  gauge("holdfast_files_full", "1 while this node has no space for more files.", files.own.full ? 1 : 0);
  gauge("holdfast_files_strangers", "Untracked files in the file root.", files.strangers);
  gauge("holdfast_files_aside", "Conflicting files that were quarantined.", files.aside);
  gauge("holdfast_files_lost", "Files with no intact copy on any member, counted up to 16.",
        files.lost.size());
  gauge("holdfast_files_uploads", "Uploads in progress.", files.uploads);
  count("holdfast_files_bad_total", "Corrupt files detected.", files.bad);
  count("holdfast_files_received_bytes_total", "Bytes of files from clients.", files.received);
  count("holdfast_files_pulled_bytes_total", "Bytes of files from other members.", files.pulled);
  count("holdfast_files_served_bytes_total", "Bytes of files to clients and members.", files.served);
  if (files.scrubbed_s >= 0)
    gauge("holdfast_files_last_scrub_seconds", "Time since all content was last verified.",
          static_cast<std::uint64_t>(files.scrubbed_s));
}

/// One row a consumer of the log that is a node.
void write_followers(text_writer& out, const msg::standby_status& pair, std::uint64_t last_index) {
  struct column {
    const char* name;
    const char* help;
    std::string (*read)(const msg::stream_row&, std::uint64_t last_index);
  };
  const column columns[] = {
      {"holdfast_standby_lag_entries", "Entries that the standby does not have on its disk.",
       [](const msg::stream_row& row, std::uint64_t last) {
         return std::to_string(last > row.on_disk ? last - row.on_disk : 0);
       }},
      {"holdfast_standby_lag_bytes", "Size of the entries that the standby is missing.",
       [](const msg::stream_row& row, std::uint64_t) { return std::to_string(row.lag_bytes); }},
      {"holdfast_standby_lag_seconds", "Age of the oldest entry that the standby is missing.",
       [](const msg::stream_row& row, std::uint64_t) { return signed_seconds(row.lag_ms); }},
  };
  const auto is_node = [](const msg::stream_row& row) { return row.purpose != msg::stream_purpose::backup; };
  for (const auto& one : columns) {
    out.head(one.name, "gauge", one.help);
    for (const auto& row : pair.streams)
      if (is_node(row))
        out.value(one.name, "peer", row.node, one.read(row, last_index));
  }
  constexpr const char* state = "holdfast_standby_state";
  out.head(state, "gauge", "1 for the state that the standby is in.");
  for (const auto& row : pair.streams)
    if (is_node(row))
      out.value(state, {{"peer", row.node}, {"state", to_string(row.state)}}, "1");
}

void write_acks(text_writer& out, const msg::standby_status& pair) {
  constexpr const char* buckets = "holdfast_standby_ack_seconds_bucket";
  constexpr std::uint64_t ns_per_ms = 1000000;
  out.head("holdfast_standby_ack_seconds", "histogram",
           "Time from an entry's sync here until every standby in sync has it.");
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < msg::ack_classes_ms.size(); ++i) {
    sum += pair.acks[i];
    out.value(buckets, "le", seconds(msg::ack_classes_ms[i] * ns_per_ms), std::to_string(sum));
  }
  sum += pair.acks.back();
  out.value(buckets, "le", "+Inf", std::to_string(sum));
  out.value("holdfast_standby_ack_seconds_sum", {}, seconds(pair.acks_us * 1000));
  out.value("holdfast_standby_ack_seconds_count", {}, std::to_string(sum));
}

void write_standby(text_writer& out, const msg::standby_status& pair, std::uint64_t last_index) {
  out.head("holdfast_streams", "gauge", "Consumers of this node's log.");
  for (const auto purpose :
       {msg::stream_purpose::standby, msg::stream_purpose::observer, msg::stream_purpose::backup}) {
    const auto count = std::count_if(pair.streams.begin(), pair.streams.end(), [purpose](const auto& row) {
      return row.purpose == purpose && row.state != msg::sync_state::connecting;
    });
    out.value("holdfast_streams", "purpose", to_string(purpose), std::to_string(count));
  }
  write_followers(out, pair, last_index);
  if (!pair.paired)
    return;
  write_acks(out, pair);
  out.single("holdfast_standby_alone", "gauge", "1 while writes are stored only on this node's disk.",
             pair.alone ? 1 : 0);
  out.single("holdfast_standby_epoch", "gauge", "Epoch of the pair, as this node knows it.",
             pair.fence.now.which.number);
  out.single("holdfast_standby_diverged_files", "gauge", "Unreviewed files of diverged writes.",
             pair.diverged_files);
}

void write_http(text_writer& out, const net::http_server_stats& http) {
  out.single("holdfast_http_accepted_total", "counter", "Connections accepted.", http.accepted);
  out.single("holdfast_http_refused_total", "counter", "Requests of users with too many connections.",
             http.refused);
  out.single("holdfast_http_gave_way_total", "counter", "Connections evicted to admit new ones.",
             http.gave_way);
  out.single("holdfast_http_handshakes_failed_total", "counter", "TLS handshakes failed.",
             http.handshakes_failed);
  out.single("holdfast_http_requests_total", "counter", "Requests.", http.requests);
  out.single("holdfast_http_bad_requests_total", "counter", "Requests refused unread.", http.bad_requests);
  out.single("holdfast_http_handler_errors_total", "counter", "Handlers that failed.", http.handler_errors);
  out.single("holdfast_http_timed_out_total", "counter", "Connections closed on timeout.", http.timed_out);
  out.single("holdfast_http_open", "gauge", "Open connections.", http.open);
  out.single("holdfast_http_websockets", "gauge", "Open websockets.", http.websockets);
}

void write_fast_path(text_writer& out, const fast_figures& fast) {
  out.head("holdfast_fast_requests_total", "counter", "Requests served on the fast path, by request loop.");
  for (std::size_t i = 0; i < fast.answered.size(); ++i)
    out.value("holdfast_fast_requests_total", "loop", std::to_string(i + 1),
              std::to_string(fast.answered[i]));
  out.single("holdfast_write_contests_total", "counter",
             "Times repeated write conflicts moved objects to the first loop.", fast.contests);
}

} // namespace

std::uint64_t resident_bytes() {
  std::ifstream file("/proc/self/statm");
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  file >> total >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::string metrics_text(const metrics_input& input) {
  text_writer out;
  out.single("holdfast_resident_bytes", "gauge", "Resident memory of the process.", input.resident_bytes);
  const member_labels labels(input.status ? &*input.status : nullptr, input.figures);
  write_process_metrics(out);
  write_node_metrics(out, input.figures);
  write_port_metrics(out);
  out.single("holdfast_active", "gauge", "1 on the active node.", input.node.serves_clients() ? 1 : 0);
  if (input.status) {
    write_consensus(out, *input.status);
    write_services(out, input.status->services);
    write_member_metrics(out, *input.status, labels);
  }
  write_findings(out, input.findings);
  if (input.vip && input.vip->managed)
    write_vip(out, *input.vip);
  if (input.trust && !input.trust->roots.empty())
    write_trust(out, input, labels);
  if (input.standby && (input.standby->paired || !input.standby->streams.empty()))
    write_standby(out, *input.standby, input.status ? input.status->last_index : 0);
  write_certificates(out, input);
  if (input.files)
    write_files(out, *input.files);
  write_http(out, input.http);
  write_fast_path(out, input.fast);
  out.single("holdfast_auth_cache_hits_total", "counter", "Requests whose credential was known.",
             input.auth.hits);
  out.single("holdfast_auth_cache_misses_total", "counter", "Requests whose credential was checked.",
             input.auth.misses);
  out.single("holdfast_auth_refused_total", "counter", "Credentials refused.", input.auth.refused);
  out.single("holdfast_auth_scrypt_total", "counter", "Password hashes computed.", input.auth.scrypts);
  if (input.view != nullptr)
    write_store(out, *input.view);
  write_actors(out, input.actors);
  return out.take();
}

} // namespace holdfast::api
