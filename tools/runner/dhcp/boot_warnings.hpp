// Collects the reasons why clients cannot load the boot files that they are offered. Pure.
#pragma once

#include "tools/runner/dnsmasq_config.hpp"

namespace holdfast::cli {

class boot_warnings {
public:
  boot_warnings(const dnsmasq_settings& wanted, const dhcp_state& state) : wanted_(wanted), state_(state) {}

  /// Clients ask this service for `file` over TFTP. `template_name` names the option if it is a template.
  void check_tftp_file(const std::string& file, const std::string& template_name);
  /// Clients need `script` from the boot port.
  void check_script(const std::string& script);
  /// Each names its remedy.
  [[nodiscard]] std::vector<std::string> messages() const;

private:
  const dnsmasq_settings& wanted_;
  const dhcp_state& state_;
  std::map<std::string, std::set<std::string>> outside_files_; ///< by template
  std::set<std::string> missing_files_;
  loader_problems loaders_;
  std::set<std::string> scripts_without_port_;
};

} // namespace holdfast::cli
