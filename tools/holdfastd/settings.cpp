#include "tools/holdfastd/settings.hpp"

#include "tools/holdfastd/command_line.hpp"
#include "tools/holdfastd/consensus_limits.hpp"
#include "tools/holdfastd/foreign_options.hpp"
#include "tools/holdfastd/program_watch.hpp"
#include "tools/holdfastd/settings_table.hpp"
#include "tools/version/version.hpp"
#include "util/fatal.hpp"
#include "util/ip_text.hpp"
#include "util/paths.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

namespace holdfast::daemon {

namespace {

constexpr int usage_exit_code = static_cast<int>(msg::exit_code::usage);

/// Applies one value; the message names the spelling the user used and never shows a secret.
std::string apply(const option_row& row, settings& into, const std::string& value,
                  const std::string& spelled) {
  const auto wanted = row.apply(into, value);
  if (wanted.empty())
    return {};
  const bool hidden = row.what == option_row::kind::secret;
  return spelled + (hidden ? ": the value is not " : ": '" + value + "' is not ") + wanted;
}

std::string read_all(settings& into, const command_line& words, const environment& env) {
  for (const auto& row : option_table()) {
    if (const auto typed = words.values.find(row.flag); typed != words.values.end()) {
      const auto error = apply(row, into, typed->second, row.flag);
      if (!error.empty())
        return error;
      into.given.push_back({row.flag, row.flag});
    } else if (const auto value = env(row.environment); value && !value->empty()) {
      const auto error = apply(row, into, *value, row.environment);
      if (!error.empty())
        return error;
      into.given.push_back({row.flag, row.environment});
    }
  }
  return {};
}

/// As they were spelled, with commas between them.
std::string foreign_options_among(const command_line& words, const environment& env) {
  std::string out;
  for (const auto& foreign : foreign_options) {
    const bool typed = words.values.contains(foreign.flag);
    if (typed || !env(foreign.environment).value_or("").empty())
      out += (out.empty() ? "" : ", ") + std::string(typed ? foreign.flag : foreign.environment);
  }
  return out;
}

/// What the consensus core could not run with, in the names of the options.
std::string timing_violation(const settings& all) {
  auto text = consensus_limits(all).violation();
  const std::pair<std::string_view, std::string_view> names[] = {
      {"election_timeout_min", "--election-timeout"},
      {"lease_length", "--lease"},
      {"heartbeat_interval", "--heartbeat"}};
  for (const auto& [field, flag] : names) {
    for (auto at = text.find(field); at != std::string::npos; at = text.find(field, at + flag.size()))
      text.replace(at, field.size(), flag);
  }
  return text;
}

/// The optional ports must differ from each other and from the rest.
std::string port_clash(const settings& all) {
  const std::array ports{std::pair("--api-port", all.api_port), std::pair("--consensus-port", all.consensus_port),
                         std::pair("--metrics-port", all.metrics_port), std::pair("--boot-port", all.boot_port),
                         std::pair("--etcd-port", all.etcd_port)};
  constexpr std::size_t first_optional = 3;
  for (auto one = ports.begin() + first_optional; one != ports.end(); ++one) {
    const auto other = std::find_if(ports.begin(), one, [&one](const auto& row) { return row.second == one->second; });
    if (one->second != 0 && other != one)
      return std::string(one->first) + " and " + other->first + " are both " + std::to_string(one->second) +
             ": change one of them";
  }
  return {};
}

std::string check_peer_options(settings& all) {
  if (all.ha_peers.empty())
    return all.ha_secret.empty() && all.ha_secret_file.empty() ? "" : "--ha-secret and --ha-secret-file need --ha-peers";
  if (all.ha_secret.empty() == all.ha_secret_file.empty())
    return "--ha-peers needs either --ha-secret or --ha-secret-file";
  if (all.ha_address.empty())
    return "--ha-peers needs the cluster's address in --ha-address";
  if (all.ha_enabled || all.ha_passive || !all.ha_join_token_file.empty())
    return "--ha-peers forms a cluster by itself: remove --ha-enabled, --ha-passive and --ha-join-token-file";
  for (auto peer = all.ha_peers.begin(); peer != all.ha_peers.end(); ++peer) {
    if (std::find(all.ha_peers.begin(), peer, *peer) != peer)
      return "--ha-peers names " + to_string(*peer) + " twice: correct the list";
  }
  // Nobody is there to change the password before the node is on the network.
  if (std::ranges::count(all.given, "--remote-default-password", &cluster::given_option::flag) == 0)
    all.remote_default_password = false;
  return {};
}

/// Rules between options. HA rules that need the state file or this host are in ha_state_store.hpp.
std::string check_together(settings& all) {
  if (!all.ha_consensus_addr.empty() && net::is_ip(all.ha_consensus_addr))
    all.ha_consensus_addr = to_string(net::ip_endpoint{all.ha_consensus_addr, all.consensus_port});
  if (!all.drp_id.empty() && all.drp_id == all.ha_id)
    return "--drp-id and --ha-id are both '" + all.drp_id +
           "': the server's id must differ from the cluster's";
  if (!all.ha_join_token_file.empty() && all.ha_enabled && all.ha_consensus_addr.empty())
    return "--ha-enabled starts a pair, and --ha-join-token-file joins a cluster: remove one of them";
  if (auto error = check_peer_options(all); !error.empty())
    return error;
  if (!all.ha_advertise.empty() && all.ha_enabled && all.ha_consensus_addr.empty())
    return "--ha-enabled starts a pair, and --ha-advertise is for a cluster: remove one of them";
  if (auto clash = port_clash(all); !clash.empty())
    return clash;
  if ((all.etcd_local_port != 0) == all.etcd_local_user.empty())
    return "--etcd-local and --etcd-local-user need each other: set both or neither";
  if (!all.etcd_client_ca.empty() && all.etcd_port == 0)
    return "--etcd-client-ca needs --etcd-port";
  if (const settings usual; !all.serves_etcd() && (all.etcd_quota != usual.etcd_quota || all.etcd_history != usual.etcd_history))
    return "--etcd-quota and --etcd-history need --etcd-port or --etcd-local";
  if (all.lease > std::chrono::minutes(1))
    return "--lease is longer than a minute, the maximum that the virtual IP guard accepts";
  if (all.root_life < 2 * all.root_rotation)
    return "--root-life must be at least twice --root-rotation: otherwise a member that misses one rotation "
           "has no trusted root left";
  return timing_violation(all);
}

std::string absolute(const std::string& root, const std::string& path) {
  return util::directory_path(std::filesystem::path(root) / path).string();
}

} // namespace

std::string settings::listen_address() const {
  if (!listen.empty())
    return listen;
  return net::is_loopback(static_ip) ? static_ip : std::string();
}

std::string settings::active_url() const {
  if (!ha_join.empty() || ha_address.empty())
    return ha_join;
  return "https://" + net::url_host(net::without_prefix(ha_address)) + ":" + std::to_string(api_port) + "/";
}

std::string settings::wal_directory() const {
  return wal_root.empty() ? absolute(base_root, "wal") : wal_root;
}
std::string settings::tls_key_path() const {
  return absolute(base_root, tls_key);
}
std::string settings::tls_cert_path() const {
  return absolute(base_root, tls_cert);
}

environment process_environment() {
  return [](const std::string& name) -> std::optional<std::string> {
    if (const char* value = std::getenv(name.c_str()); value != nullptr)
      return value;
    return std::nullopt;
  };
}

settings_outcome parse_settings(int argc, const char* const* argv, const environment& env) {
  settings_outcome out;
  const auto words = read_command_line(argc, argv);
  if (words.help)
    out.output = help_text();
  else if (words.version)
    out.output = std::string("holdfastd ") + msg::version_with_commit() + "\n";
  else if (words.compatibility)
    out.output = compatibility_text();
  if (!out.output.empty())
    return out;
  if (!words.error.empty()) {
    out.exit_code = usage_exit_code;
    out.error = words.error;
    return out;
  }
  settings values;
  values.supervised = env("SYSTEMD_EXEC_PID") == std::to_string(::getpid()); // children inherit the variable
  out.error = read_all(values, words, env);
  if (out.error.empty())
    out.error = check_together(values);
  if (!out.error.empty()) {
    out.exit_code = usage_exit_code;
    return out;
  }
  if (const auto foreign = foreign_options_among(words, env); !foreign.empty())
    out.warnings.push_back("these settings of dr-provision have no effect here, and may be left out: " +
                           foreign +
                           (values.boot_port == 0 && (words.values.contains("--static-port") ||
                                                      !env("RS_STATIC_PORT").value_or("").empty())
                                ? ". To serve boot files, set --boot-port (RS_BOOT_PORT)"
                                : ""));
  out.value = std::move(values);
  return out;
}

} // namespace holdfast::daemon
