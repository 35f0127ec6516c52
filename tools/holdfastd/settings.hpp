// Flags and environment of the daemon. One table (settings_table.cpp) drives names, environment, defaults,
// help and checks. The command line beats the environment; a valid ha-state.json beats both for the HA
// settings (HST-03, see ha_state_store.hpp). Pure: reads nothing but its arguments, so --help and --version
// touch nothing (CFG-18). Called once, by main, before any thread exists.
// Requirements: CFG-01, CFG-02, CFG-15.
#pragma once

#include "nodefiles/ha_options.hpp"
#include "util/ip_text.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::daemon {

/// The HA half is that of cluster::ha_options.
struct settings : cluster::ha_options {
  std::string base_root = "/var/lib/dr-provision"; ///< HST-01
  std::string wal_root;                            ///< empty: <base_root>/wal
  std::string file_root;                           ///< empty: <base_root>/tftpboot
  std::string plugin_root;                         ///< empty: <base_root>/plugins
  std::uint64_t files_limit = 0; ///< bytes of distinct content of files that this node takes; 0: none
  std::string listen;            ///< an IP literal or empty, see listen_address()
  std::uint16_t consensus_port = 8093;
  std::string drp_id;                 ///< CFG-04; empty: the lowest MAC
  std::string tls_key = "server.key"; ///< relative to base_root, as tls_cert
  std::string tls_cert = "server.crt";
  bool tls13_only = false;        ///< on the API's port
  std::string metrics_ip;         ///< empty: every address
  std::uint16_t boot_port = 0;    ///< 0: boot files are not served
  std::uint16_t metrics_port = 0; ///< of metrics without a password; 0: there are none
  bool log_json = false;
  bool audit_writes = false;
  std::uint32_t audit_rate = 100; ///< lines per second
  bool supervised = false; ///< it is started again whenever it ends

  bool no_ui = false;    ///< the web page is not served
  std::string ui_origin; ///< of a portal that may call the API, as browsers write it; empty: none

  std::string admin_password_file; ///< of the first user; empty: the well-known password
  std::string entitlement_key;     ///< LIC-01; a file, empty: no entitlement is asked for

  // Of synchronous replication; the other HA settings are those of an enrolment too.
  std::chrono::milliseconds ha_sync_wait{2'000}; ///< how long a write may wait for a silent standby
  bool ha_sync_strict = false;                   ///< no write without a standby in sync
  bool ha_signals = true;                        ///< SIGUSR1 and SIGUSR2 change the role

  std::chrono::milliseconds heartbeat{100};
  std::chrono::milliseconds election_timeout{500}; ///< shortest; the longest is twice that
  std::chrono::milliseconds lease{400};            ///< shorter than election_timeout (architecture §7)
  std::chrono::seconds root_life = std::chrono::hours(24 * 90);     ///< of the trust between members (TLS-03)
  std::chrono::seconds root_rotation = std::chrono::hours(24 * 30); ///< … and when it is replaced (TLS-04)
  std::chrono::seconds token_rotation = std::chrono::hours(24);     ///< of the cluster's token (TOK-02)
  std::chrono::seconds certificate_life = std::chrono::hours(24);   ///< of a member's certificate (TLS-10)
  std::string user;               ///< who the daemon becomes when started as root
  std::string health_check;       ///< full path of a program; empty: none
  std::string log_level = "info"; ///< trace, debug, info, warn, error
  std::string dial_map;    ///< a file, see net/peer/dial_map.hpp; empty: every address is dialled as it is
  bool core_thread = true; ///< consensus, replay, links and the virtual address have a thread of their own
  std::size_t request_loops = 0; ///< 0: as many as the load is worth, up to the usable cores
  std::uint64_t log_limit = std::uint64_t{64} << 20; ///< bytes; the log is not cut below it (WAL-05)
  std::uint64_t memory_budget = 0; ///< bytes; 0: derived from the usable memory
  std::string ha_join_token_file;
  std::vector<net::ip_endpoint> ha_peers; ///< hosts and API ports
  std::string ha_secret;                  ///< secret
  std::string ha_secret_file;
  bool ha_found = true;
  std::string ha_advertise; ///< HOST[:PORT]
  bool remote_default_password = true;

  /// Address the API listens on; empty means every address. With a loopback static_ip and no --listen, that
  /// one.
  [[nodiscard]] std::string listen_address() const;
  /// API of the active node of a synchronous pair: --ha-join, else where the pair is met as a whole; empty: nowhere (CFG-10).
  [[nodiscard]] std::string active_url() const;
  [[nodiscard]] std::string wal_directory() const;
  /// tls_key / tls_cert made absolute.
  [[nodiscard]] std::string tls_key_path() const;
  [[nodiscard]] std::string tls_cert_path() const;
  std::string services_root = "/";

  std::uint16_t etcd_port = 0; ///< 0: etcd is not served with TLS
  std::string etcd_client_ca;  ///< a file; empty: clients are not asked for certificates
  std::string etcd_local_ip;
  std::uint16_t etcd_local_port = 0; ///< 0: etcd is not served without TLS
  std::string etcd_local_user;
  std::uint64_t etcd_quota = std::uint64_t{256} << 20; ///< bytes
  std::chrono::seconds etcd_history = std::chrono::hours(1);
  [[nodiscard]] bool serves_etcd() const { return etcd_port != 0 || etcd_local_port != 0; }
};

/// Looks an environment variable up; nothing when unset. An empty value counts as unset.
using environment = std::function<std::optional<std::string>(const std::string& name)>;
[[nodiscard]] environment process_environment();

struct settings_outcome {
  std::optional<settings> value; ///< absent: print `output` or `error` and exit
  int exit_code = 0;             ///< when value is absent
  std::string output;            ///< for stdout: help or version
  std::string error;             ///< for stderr; names the option and what it takes, never a secret's value
  std::vector<std::string> warnings; ///< to log once the log stands
};
[[nodiscard]] settings_outcome parse_settings(int argc, const char* const* argv, const environment& env);

} // namespace holdfast::daemon
