// A service file. It is the only source of commands, users and capabilities.
#pragma once

#include "tools/runner/fence.hpp"
#include "util/ip_text.hpp"

#include <filesystem>
#include <map>

namespace holdfast::cli {

struct socket_check {
  net::ip_endpoint address;
  std::string path; ///< empty: a TCP connection is enough
};

struct dnsmasq_settings {
  bool tftp = false;
  bool authoritative = false;
  bool client_ids = false;
  std::vector<std::string> listen;         ///< IPv4 addresses; empty: the virtual IPs
  std::map<std::string, std::string> boot; ///< boot files by kind of client: bios, uefi, arm64, ipxe
  std::string loaders;                     ///< the directory of iPXE's loaders; empty: none are served
  bool boot_in_arguments = false;          ///< the user's own dnsmasq options may name a boot file
  bool ranges_in_arguments = false;        ///< they may add ranges, or join networks to one link
};

struct service_definition {
  bool active_only = true;
  std::vector<std::string> run;
  std::vector<std::string> validate;
  std::string config_prefix; ///< ends with a slash; empty: none
  int reload_signal = 0;     ///< 0: restart instead
  std::vector<std::string> check_command;
  std::optional<socket_check> check_socket;
  std::string user; ///< empty: the runner's
  std::uint64_t capabilities = 0;
  std::chrono::milliseconds ttl{3000};
  std::chrono::milliseconds start_timeout{10000};
  std::chrono::milliseconds stop_timeout{5000};
  int stop_signal = SIGTERM;
  std::optional<stop_mode> stopping; ///< none: staged
  std::vector<std::string> after;    ///< services of this host that start earlier and stop later
  std::map<std::string, std::string> environment;
  std::vector<std::string> writable_paths;
  std::optional<dnsmasq_settings> dnsmasq;
  std::vector<std::string> warnings; ///< about defaults that the file may not expect

  [[nodiscard]] bool has_config() const { return dnsmasq || !config_prefix.empty(); }
};

/// Pure. Throws failure, naming `source` and the field.
[[nodiscard]] service_definition parse_service_definition(const std::string& bytes,
                                                          const std::string& source);

/// Throws failure, naming the modes.
[[nodiscard]] stop_mode parse_stop_mode(const std::string& word);

struct loaded_service {
  service_definition definition;
  service_account account;
};

/// Also checks that the user, the programs, the writable paths and the services in `after` exist, and that no other user can
/// replace the file or the programs.
[[nodiscard]] loaded_service load_service(const std::filesystem::path& file);

} // namespace holdfast::cli
