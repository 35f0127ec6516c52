// Changes the addresses in a member's state, whether its daemon runs or not. Pure.
#pragma once

#include "nodefiles/address_choice.hpp"
#include "nodefiles/join_file.hpp"
#include "util/address_map.hpp"

namespace holdfast::cluster {

struct renumber_request {
  net::address_rules rules{};
  std::string advertise{};             ///< empty: unchanged
  std::string interface {};            ///< of VirtAddr; empty: unchanged
  std::optional<std::string> script{}; ///< VirtInterfaceScript; nothing: unchanged
};

/// The member's next state. Its `renumbering` is set if the rules also cover `others` or a virtual IP. Repeating a request is safe.
[[nodiscard]] msg::result<msg::ha_state> plan_renumbering(msg::ha_state state,
                                                          const renumber_request& request,
                                                          const std::vector<join_member>& others,
                                                          const host_facts& host);
/// The effective value of --listen or --metrics-listen. An explicit loopback address stays one.
[[nodiscard]] std::string overridden_listen_ip(const msg::ha_state& state, const std::string& option);

} // namespace holdfast::cluster
