#include "tools/holdfastd/settings_table.hpp"

#include "raft/timing.hpp"
#include "util/ip_text.hpp"
#include "util/paths.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>

namespace holdfast::daemon {

namespace {

using kind = option_row::kind;
using namespace std::chrono_literals;

template <auto Field>
std::string take_text(settings& into, const std::string& value) {
  into.*Field = value;
  return {};
}

/// A path that is handed to the system: absolute or not, but never with a NUL or empty.
template <auto Field>
std::string take_path(settings& into, const std::string& value) {
  if (value.empty() || value.find('\0') != std::string::npos)
    return "a path";
  if (!util::remote_path_error(value).empty())
    return "a local path instead of a URL or REMOTE:PATH (put ./ before a name with a colon)";
  into.*Field = value;
  return {};
}

template <auto Field>
std::string take_ip(settings& into, const std::string& value) {
  if (!net::is_ip(value))
    return "an IP address";
  into.*Field = net::canonical_address(value);
  return {};
}

template <auto Field>
std::string take_flag(settings& into, const std::string& value) {
  const auto flag = util::parse_bool(value);
  if (!flag)
    return "true or false";
  into.*Field = *flag;
  return {};
}

template <auto Field>
std::string take_port(settings& into, const std::string& value) {
  const auto port = net::parse_port(value);
  if (!port)
    return "a port from 1 to 65535";
  into.*Field = *port;
  return {};
}

/// "250ms", "1s", or a bare number of milliseconds; 10 ms to 60 s.
template <auto Field>
std::string take_span(settings& into, const std::string& value) {
  const auto span = util::parse_duration(value, 1ms);
  if (!span || *span < 10ms || *span > 60s)
    return "a duration from 10ms to 60s, such as 250ms or 2s";
  into.*Field = std::chrono::round<std::chrono::milliseconds>(*span);
  return {};
}

/// Options are applied in the order of the table, so the single timings override the preset.
std::string take_timing(settings& into, const std::string& value) {
  const auto* preset = raft::find_timing(util::to_lower(value));
  if (preset == nullptr)
    return "lan, default or wan";
  into.heartbeat = preset->heartbeat;
  into.election_timeout = preset->election_timeout;
  into.lease = preset->lease;
  return {};
}

/// "30d", "12h", "90m" or "5s"; 5 s to ten years.
template <auto Field>
std::string take_long_span(settings& into, const std::string& value) {
  const auto span = util::parse_duration(value, 0s);
  if (!span || *span < 5s || *span > std::chrono::days(3650))
    return "a duration from 5s to 3650d, such as 90m, 12h or 30d";
  into.*Field = std::chrono::round<std::chrono::seconds>(*span);
  return {};
}

std::string take_threads(settings& into, const std::string& value) {
  constexpr std::size_t most_loops = 64;
  into.core_thread = !util::equal_ignoring_case(value, "none");
  into.request_loops = 1;
  const auto [end, code] = std::from_chars(value.data(), value.data() + value.size(), into.request_loops);
  const bool number = code == std::errc() && end == value.data() + value.size();
  return !into.core_thread || (number && into.request_loops <= most_loops) ? ""
                                                                           : "a number from 0 to 64, or none";
}

/// "64MiB", "1GiB", "512KiB"; 64 KiB to 1 GiB.
template <auto Field>
std::string take_size(settings& into, const std::string& value) {
  const auto size = util::parse_size(value);
  if (!size || *size < (64U << 10U) || *size > (1U << 30U))
    return "a size from 64KiB to 1GiB, such as 512KiB or 64MiB";
  into.*Field = *size;
  return {};
}

std::string take_memory_budget(settings& into, const std::string& value) {
  const auto size = util::parse_size(value);
  if (value != "auto" && (!size || *size < (1U << 20U) || *size > (std::uint64_t{1} << 50U)))
    return "auto, or a size from 1MiB to 1024TiB, such as 2GiB";
  into.memory_budget = size ? *size : 0;
  return {};
}

/// "500GiB", "2TiB"; 1 MiB to 1 PiB. "0": no limit.
template <auto Field>
std::string take_large_size(settings& into, const std::string& value) {
  const auto size = util::parse_size(value);
  if (!size || (*size != 0 && *size < (1U << 20U)) || *size > (std::uint64_t{1} << 50U))
    return "0 for no limit, or a size from 1MiB to 1024TiB, such as 500GiB";
  into.*Field = *size;
  return {};
}

std::string take_etcd_local(settings& into, const std::string& value) {
  const auto endpoint = net::parse_endpoint(value);
  if (!endpoint || !net::is_loopback(endpoint->address))
    return "a loopback address and a port, such as 127.0.0.1:23790";
  into.etcd_local_ip = endpoint->address;
  into.etcd_local_port = endpoint->port;
  return {};
}

std::string take_level(settings& into, const std::string& value) {
  const auto word = util::equal_ignoring_case(value, "warning") ? "warn" : util::to_lower(value);
  for (const char* level : {"trace", "debug", "info", "warn", "error"}) {
    if (word == level) {
      into.log_level = word;
      return {};
    }
  }
  return "one of trace, debug, info, warn, error";
}

std::string take_audit_rate(settings& into, const std::string& value) {
  const auto [end, code] = std::from_chars(value.data(), value.data() + value.size(), into.audit_rate);
  const bool number = code == std::errc() && end == value.data() + value.size();
  return number && into.audit_rate >= 1 && into.audit_rate <= 100'000 ? "" : "a number from 1 to 100000";
}

std::string take_log_format(settings& into, const std::string& value) {
  into.log_json = util::to_lower(value) == "json";
  return into.log_json || util::to_lower(value) == "text" ? "" : "text or json";
}

/// dr-provision writes "12" for 1.2. Less than 1.2 is never spoken, so a lower minimum is kept too.
std::string take_tls_version(settings& into, const std::string& value) {
  auto digits = value;
  std::erase(digits, '.');
  into.tls13_only = digits == "13";
  return digits.size() == 2 && digits >= "10" && digits <= "13" ? "" : "1.2 or 1.3";
}

std::string take_metrics_address(settings& into, const std::string& value) {
  const bool everywhere = value.starts_with(':');
  const auto at = net::parse_endpoint(everywhere ? "0.0.0.0" + value : value);
  if (!at)
    return "IP:PORT, or :PORT for every address";
  into.metrics_ip = everywhere ? "" : at->address;
  into.metrics_port = at->port;
  return {};
}

/// Both forms are taken here; which one is right depends on the load balancer and is checked at the end.
std::string take_virtual_address(settings& into, const std::string& value) {
  const auto name = net::dns_name(value);
  if (!net::is_ip(value) && !net::parse_cidr(value) && !name)
    return "an address with its prefix (10.0.0.9/24), or a bare address behind a load balancer, or its DNS name";
  into.ha_address = name.value_or(net::canonical_address(value));
  return {};
}

std::string take_consensus_address(settings& into, const std::string& value) {
  // A bare IPv4 address is completed with --consensus-port once every option is read; a bare IPv6 one could
  // swallow a port that was meant.
  const bool bare = net::is_ip(value) && value.find(':') == std::string::npos;
  if (!bare && !net::parse_endpoint(value))
    return "ip:port with an IP address of this host and a port from 1 to 65535; give a DNS name in "
           "--ha-advertise (RS_HA_ADVERTISE)";
  into.ha_consensus_addr = net::canonical_address(value);
  return {};
}

/// --api-port comes earlier in the table.
std::string take_peers(settings& into, const std::string& value) {
  constexpr std::size_t most_peers = 32;
  auto words = value;
  std::ranges::replace(words, ',', ' ');
  std::istringstream list(words);
  bool valid = true;
  for (std::string word; valid && list >> word;) {
    const auto peer = net::parse_host_port(word, into.api_port);
    valid = peer && net::unicast_defect(peer->address).empty();
    if (valid)
      into.ha_peers.push_back(*peer);
  }
  return valid && !into.ha_peers.empty() && into.ha_peers.size() <= most_peers
             ? ""
             : "a list of up to 32 DNS names or IP addresses, separated by commas, each with an optional API port";
}

std::string take_shared_secret(settings& into, const std::string& value) {
  into.ha_secret = util::trim(value);
  return into.ha_secret.size() >= cluster::min_shared_secret_bytes
             ? ""
             : "at least 20 characters long; openssl rand -hex 32 makes a good one";
}

std::string take_advertised(settings& into, const std::string& value) {
  const auto at = net::parse_host_port(value, into.consensus_port);
  into.ha_advertise = value;
  return at && net::unicast_defect(at->address).empty() ? "" : "a DNS name or IP address, with an optional port";
}

std::string take_url(settings& into, const std::string& value) {
  if (!value.starts_with("https://") || value.size() < 9)
    return "an https:// URL";
  into.ha_join = value;
  return {};
}

/// Keeps it as browsers write it into Origin: in lower case, without a path or the port that https has anyway.
std::string take_origin(settings& into, const std::string& value) {
  constexpr std::string_view scheme = "https://";
  auto origin = util::to_lower(value);
  if (origin.ends_with('/'))
    origin.pop_back();
  if (origin.ends_with(":443"))
    origin.resize(origin.rfind(':'));
  if (!origin.starts_with(scheme) || origin.size() == scheme.size() ||
      origin.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-:[]", scheme.size()) !=
          std::string::npos)
    return "https://HOST or https://HOST:PORT, without a path";
  into.ui_origin = origin;
  return {};
}

std::string take_sync(settings& into, const std::string& value) {
  const auto word = util::to_lower(value);
  if (word != "bounded" && word != "strict")
    return "bounded or strict";
  into.ha_sync_strict = word == "strict";
  return {};
}

template <auto Field>
std::string take_program(settings& into, const std::string& value) {
  if (!value.starts_with('/'))
    return "the full path of a program";
  into.*Field = value;
  return {};
}

template <auto Field>
std::string take_id(settings& into, const std::string& value) {
  constexpr std::size_t longest = 255;
  if (value.empty() || value.size() > longest)
    return "1 to 255 characters";
  for (const char c : value) {
    if (static_cast<unsigned char>(c) <= 0x20 || static_cast<unsigned char>(c) == 0x7f)
      return "an id without spaces or control characters";
  }
  into.*Field = value;
  return {};
}

constexpr auto rows = std::to_array<option_row>({
    {"--base-root", "", "RS_BASE_ROOT", kind::text, "DIR", "/var/lib/dr-provision", "Node",
     "data directory of this node", take_path<&settings::base_root>},
    {"--wal-root", "", "RS_WAL_ROOT", kind::text, "DIR", "<base-root>/wal", "Node",
     "directory of the replicated log", take_path<&settings::wal_root>},
    {"--file-root", "", "RS_FILE_ROOT", kind::text, "DIR", "<base-root>/tftpboot", "Node",
     "directory of files and ISOs, which TFTP and HTTP servers may read; may be on a separate disk",
     take_path<&settings::file_root>},
    {"--plugin-root", "", "RS_PLUGIN_ROOT", kind::text, "DIR", "<base-root>/plugins", "Node",
     "directory of plugin providers; must allow executables", take_path<&settings::plugin_root>},
    {"--files-limit", "", "RS_FILES_LIMIT", kind::text, "SIZE", "0", "Node",
     "maximum total size of files on this node; 0: limited only by disk space",
     take_large_size<&settings::files_limit>},
    {"--drp-id", "", "RS_DRP_ID", kind::text, "ID", "lowest MAC address and a suffix", "Node",
     "id of this server; must differ from every other server's and from the cluster's",
     take_id<&settings::drp_id>},
    {"--static-ip", "", "RS_STATIC_IP", kind::text, "IP", "", "Node", "address advertised to clients",
     take_ip<&settings::static_ip>},
    {"--listen", "", "RS_LISTEN", kind::text, "IP", "every address", "Node",
     "address the API listens on; if unset and --static-ip is a loopback address, only that address",
     take_ip<&settings::listen>},
    {"--api-port", "", "RS_API_PORT", kind::text, "PORT", "8092", "Node", "port of the API",
     take_port<&settings::api_port>},
    {"--boot-port", "", "RS_BOOT_PORT", kind::text, "PORT", "", "Node",
     "serve boot files and all uploaded files on this port, without TLS or authentication",
     take_port<&settings::boot_port>},
    {"--etcd-port", "", "RS_ETCD_PORT", kind::text, "PORT", "", "Node",
     "serve etcd's v3 API on this port, with the addresses and certificates of the API", take_port<&settings::etcd_port>},
    {"--etcd-client-ca", "", "RS_ETCD_CLIENT_CA", kind::text, "FILE", "", "Node",
     "CAs of etcd clients' certificates, whose common name is the user; relative to the base root",
     take_path<&settings::etcd_client_ca>},
    {"--etcd-local", "", "RS_ETCD_LOCAL", kind::text, "IP:PORT", "", "Node",
     "serve etcd's v3 API on this loopback address, without TLS or login", take_etcd_local},
    {"--etcd-local-user", "", "RS_ETCD_LOCAL_USER", kind::text, "NAME", "", "Node",
     "user whose permissions the clients of --etcd-local have", take_text<&settings::etcd_local_user>},
    {"--etcd-quota", "", "RS_ETCD_QUOTA", kind::text, "SIZE", "256MiB", "Node",
     "maximum size of the etcd keys, which every member holds in memory", take_size<&settings::etcd_quota>},
    {"--etcd-history", "", "RS_ETCD_HISTORY", kind::text, "DURATION", "1h", "Node",
     "age at which etcd revisions are compacted; sooner if the quota needs the space",
     take_long_span<&settings::etcd_history>},
    {"--consensus-port", "", "RS_CONSENSUS_PORT", kind::text, "PORT", "8093", "Node",
     "default port for traffic between members", take_port<&settings::consensus_port>},
    {"--tls-key", "", "RS_TLS_KEY_FILE", kind::text, "FILE", "server.key", "Node",
     "TLS private key of the API, relative to the base root; generated with the certificate if both are "
     "missing",
     take_path<&settings::tls_key>},
    {"--tls-cert", "", "RS_TLS_CERT_FILE", kind::text, "FILE", "server.crt", "Node",
     "TLS certificate of the API", take_path<&settings::tls_cert>},
    {"--tls-min-version", "", "RS_TLS_MIN_VERSION", kind::text, "VERSION", "1.2", "Node",
     "minimum TLS version for API clients: 1.2 or 1.3", take_tls_version},
    {"--no-ui", "", "RS_NO_UI", kind::flag, "", "false", "Node", "do not serve the web UI at /ui/",
     take_flag<&settings::no_ui>},
    {"--ui-origin", "", "RS_UI_ORIGIN", kind::text, "URL", "", "Node",
     "origin of an external portal that may call the API with a token (CORS)", take_origin},
    {"--admin-password-file", "", "RS_ADMIN_PASSWORD_FILE", kind::text, "FILE", "", "Node",
     "file with the initial password of the user rocketskates, instead of the default "
     "password",
     take_path<&settings::admin_password_file>},
    {"--remote-default-password", "", "RS_REMOTE_DEFAULT_PASSWORD", kind::flag, "", "true", "Node",
     "accept the default password from other hosts; never if --static-ip restricts the API to loopback",
     take_flag<&settings::remote_default_password>},
    {"--io-threads", "", "RS_IO_THREADS", kind::text, "N", "0", "Node",
     "request threads, in addition to the consensus thread; 0: scale with load, up to the usable cores; "
     "none: one thread does both",
     take_threads},
    {"--log-limit", "", "RS_LOG_LIMIT", kind::text, "SIZE", "64MiB", "Node",
     "compact the log once it exceeds both SIZE and one to four times the last snapshot",
     take_size<&settings::log_limit>},
    {"--memory-budget", "", "RS_MEMORY_BUDGET", kind::text, "SIZE", "auto", "Node",
     "most memory for stored data; auto is a third of what the host or cgroup has beyond 64MiB", take_memory_budget},
    {"--user", "", "RS_USER", kind::text, "NAME", "", "Node",
     "user to run as when started as root; the virtual IP guard keeps the capabilities it needs",
     take_id<&settings::user>},
    {"--supervised", "", "RS_SUPERVISED", kind::flag, "", "true under systemd", "Node",
     "a process supervisor restarts the daemon when it exits, so restart requests are allowed",
     take_flag<&settings::supervised>},
    {"--dial-map", "", "RS_DIAL_MAP", kind::text, "FILE", "", "Node",
     "for tests on one host: file of address pairs; connections to the first go to the second",
     take_path<&settings::dial_map>},
    {"--log-level", "", "RS_LOG_LEVEL", kind::text, "LEVEL", "info", "Node",
     "trace, debug, info, warn or error", take_level},
    {"--log-format", "", "RS_LOG_FORMAT", kind::text, "FORMAT", "text", "Node",
     "text for key=value pairs, or json for one object per line", take_log_format},
    {"--audit-writes", "", "RS_AUDIT_WRITES", kind::flag, "", "false", "Node",
     "also log who changes objects, keys, files and etcd keys", take_flag<&settings::audit_writes>},
    {"--audit-rate", "", "RS_AUDIT_RATE", kind::text, "LINES", "100", "Node",
     "lines per second that --audit-writes may add to the log", take_audit_rate},
    {"--metrics-port", "", "RS_METRICS_PORT", kind::text, "PORT", "", "Node",
     "short for --metrics-listen :PORT, which takes precedence", take_port<&settings::metrics_port>},
    {"--metrics-listen", "", "RS_METRICS_LISTEN", kind::text, "IP:PORT", "", "Node",
     "also serve /metrics on this address, without TLS or authentication; :PORT for every address",
     take_metrics_address},
    {"--timing", "", "RS_TIMING", kind::text, "PRESET", "default", "Timing",
     "lan, default or wan: sets the next three options, unless they are given", take_timing},
    {"--heartbeat", "", "RS_HEARTBEAT", kind::text, "TIME", "100ms", "Timing",
     "time between the leader's heartbeats", take_span<&settings::heartbeat>},
    {"--election-timeout", "", "RS_ELECTION_TIMEOUT", kind::text, "TIME", "500ms", "Timing",
     "minimum time without a heartbeat before a member starts an election; the maximum is twice that",
     take_span<&settings::election_timeout>},
    {"--lease", "", "RS_LEASE", kind::text, "TIME", "400ms", "Timing",
     "how long the virtual IP may be held after quorum was last confirmed", take_span<&settings::lease>},
    {"--root-life", "", "RS_ROOT_LIFE", kind::text, "TIME", "90d", "Trust between members",
     "validity of a cluster trust root (CA); at least twice the rotation interval",
     take_long_span<&settings::root_life>},
    {"--root-rotation", "", "RS_ROOT_ROTATION", kind::text, "TIME", "30d", "Trust between members",
     "interval at which the active node rotates the signing root", take_long_span<&settings::root_rotation>},
    {"--token-rotation", "", "RS_TOKEN_ROTATION", kind::text, "TIME", "24h", "Trust between members",
     "interval at which the active node rotates the cluster token, which is valid twice as long",
     take_long_span<&settings::token_rotation>},
    {"--certificate-life", "", "RS_CERTIFICATE_LIFE", kind::text, "TIME", "24h", "Trust between members",
     "validity of a member's certificate; renewed after half that time",
     take_long_span<&settings::certificate_life>},
    {"--ha-enabled", "", "RS_HA_ENABLED", kind::flag, "", "false", "High availability",
     "enable high availability: a synchronous pair, or with --ha-consensus-addr a cluster member",
     take_flag<&settings::ha_enabled>},
    {"--ha-id", "", "RS_HA_ID", kind::text, "ID", "", "High availability",
     "id of the cluster, the same on every member", take_id<&settings::ha_id>},
    {"--ha-address", "", "RS_HA_ADDRESS", kind::text, "ADDR", "", "High availability",
     "virtual IP in CIDR notation, or the IP address or DNS name of a load balancer", take_virtual_address},
    {"--ha-interface", "", "RS_HA_INTERFACE", kind::text, "LINK", "", "High availability",
     "network interface for the virtual IP; not used behind a load balancer",
     take_id<&settings::ha_interface>},
    {"--ha-interface-script", "", "RS_HA_INTERFACE_SCRIPT", kind::text, "PROGRAM", "", "High availability",
     "full path of a program run as: PROGRAM add|remove LINK ADDRESS",
     take_program<&settings::ha_interface_script>},
    {"--ha-load-balanced", "--load-balanced", "RS_HA_LOAD_BALANCED", kind::flag, "", "false",
     "High availability", "an external load balancer owns the virtual IP",
     take_flag<&settings::ha_load_balanced>},
    {"--ha-passive", "", "RS_HA_PASSIVE", kind::flag, "", "false", "High availability",
     "start as a passive node of a synchronous pair: true on every node but the first",
     take_flag<&settings::ha_passive>},
    {"--ha-observer", "", "RS_HA_OBSERVER", kind::flag, "", "false", "High availability",
     "replicate all data but never become active", take_flag<&settings::ha_observer>},
    {"--ha-join", "", "RS_HA_JOIN", kind::text, "URL", "", "High availability",
     "API URL of the active node of a synchronous pair; the virtual IP is used if unset", take_url},
    {"--ha-token", "", "RS_HA_TOKEN", kind::secret, "TOKEN", "", "High availability",
     "token for joining a synchronous pair: the same string on all nodes, or one from `users token`",
     take_text<&settings::ha_token>},
    {"--ha-sync", "", "RS_HA_SYNC", kind::text, "HOW", "bounded", "High availability",
     "when a pair has no standby in sync: bounded continues on one disk, strict refuses writes", take_sync},
    {"--ha-sync-wait", "", "RS_HA_SYNC_WAIT", kind::text, "TIME", "2s", "High availability",
     "how long a write waits for an unresponsive standby of a synchronous pair",
     take_span<&settings::ha_sync_wait>},
    {"--ha-signals", "", "RS_HA_SIGNALS", kind::flag, "", "true", "High availability",
     "in a synchronous pair, SIGUSR1 promotes this node and SIGUSR2 demotes it; otherwise they are only "
     "logged",
     take_flag<&settings::ha_signals>},
    {"--ha-join-token-file", "", "RS_HA_JOIN_TOKEN_FILE", kind::text, "FILE", "", "High availability",
     "file with a join token; a fresh node joins that cluster as soon as it can, and never creates one",
     take_path<&settings::ha_join_token_file>},
    {"--ha-peers", "", "RS_HA_PEERS", kind::text, "HOSTS", "", "High availability",
     "names of all hosts of a cluster, separated by commas; they form it without a command", take_peers},
    {"--ha-secret", "", "RS_HA_SECRET", kind::secret, "SECRET", "", "High availability",
     "secret that the hosts of --ha-peers share; it admits a host to the cluster", take_shared_secret},
    {"--ha-secret-file", "", "RS_HA_SECRET_FILE", kind::text, "FILE", "", "High availability",
     "file with that secret", take_path<&settings::ha_secret_file>},
    {"--ha-found", "", "RS_HA_FOUND", kind::flag, "", "true", "High availability",
     "the hosts of --ha-peers may found an empty cluster; false on an established site",
     take_flag<&settings::ha_found>},
    {"--ha-advertise", "", "RS_HA_ADVERTISE", kind::text, "HOST", "", "High availability",
     "NAME[:PORT] or IP[:PORT] at which the other members reach this node once it has joined", take_advertised},
    {"--ha-consensus-addr", "", "RS_HA_CONSENSUS_ADDR", kind::text, "IP:PORT", "", "High availability",
     "address for all traffic between members; the default ConsensusAddr at enrolment",
     take_consensus_address},
    {"--health-check", "", "RS_HEALTH_CHECK", kind::text, "PROGRAM", "", "High availability",
     "full path of a program run every 2 s; after three consecutive failures a cluster member transfers the "
     "active role to a healthy one",
     take_program<&settings::health_check>},
    {"--services-root", "", "RS_SERVICES_ROOT", kind::text, "DIR", "/", "High availability",
     "prefix of /etc/holdfast/services and the runners' directories, for several nodes on one host",
     take_text<&settings::services_root>},
    {"--entitlement-key", "", "RS_ENTITLEMENT_KEY", kind::text, "FILE", "", "High availability",
     "public Ed25519 key (PEM) of the entitlement issuer; if set, creating or growing a cluster requires an "
     "installed entitlement",
     take_path<&settings::entitlement_key>},
});

} // namespace

std::span<const option_row> option_table() {
  return rows;
}

} // namespace holdfast::daemon
