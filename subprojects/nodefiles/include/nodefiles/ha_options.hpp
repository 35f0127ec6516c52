// What flags and environment say that the files of a member depend on. The daemon fills it from its options
// (tools/holdfastd/settings.hpp); a valid ha-state.json overrules the HA settings in it (CFG-17).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::cluster {

/// Of --ha-secret. Whoever intercepts a proof of it can test guesses offline.
inline constexpr std::size_t min_shared_secret_bytes = 20;

/// An option that was set, under the name it was spelled with ("--ha-id" or "RS_HA_ID").
struct given_option {
  std::string flag; ///< canonical, "--ha-id"
  std::string spelled;
};

struct ha_options {
  std::string static_ip; ///< CFG-03, an IP literal or empty
  std::uint16_t api_port = 8092;

  std::string ha_id;               ///< CFG-05
  bool ha_enabled = false;         ///< CFG-06
  std::string ha_address;          ///< CFG-07
  std::string ha_interface;        ///< CFG-08
  std::string ha_interface_script; ///< CFG-12
  bool ha_passive = false;         ///< CFG-09
  std::string ha_join;             ///< CFG-10
  std::string ha_token;            ///< CFG-11, secret
  std::string ha_consensus_addr;   ///< CFG-13, "ip:port" after parsing
  bool ha_load_balanced = false;   ///< CFG-14
  bool ha_observer = false;        ///< HST-20

  /// Every option that was set, for the warnings of CFG-17.
  std::vector<given_option> given;
};

} // namespace holdfast::cluster
