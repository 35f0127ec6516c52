// The addresses of this member. After a change it dials the others and updates its record, and the leader then updates the
// configuration. Its identity, vote and log stay. Loop thread only.
#pragma once

#include "actors/cluster/enrolment/enrolment.hpp"
#include "actors/cluster/format_gate.hpp"
#include "actors/cluster/member_links.hpp"

namespace holdfast::cluster {

/// raft/renumber.json: saved before one member's address changes, and deleted once the change is confirmed or undone.
struct renumber_intent {
  std::string new_address{};
  // As they were before.
  std::string consensus_addr{};
  std::string bind_addr{};
  std::string api_url{};
  std::string virt_interface{};
  net::address_rules option_overrides{};
  net::address_rules renumbering{};
  std::optional<std::string> script{}; ///< absent in the files of earlier releases
  static void fields(auto& self, auto&& map) {
    map("NewAddress", self.new_address, "ConsensusAddr", self.consensus_addr, "BindAddr", self.bind_addr,
        "ApiUrl", self.api_url, "VirtInterface", self.virt_interface, "OptionOverrides",
        self.option_overrides, "Renumbering", self.renumbering, "VirtInterfaceScript", self.script);
  }
};

class own_addresses : cluster_part {
public:
  own_addresses(const cluster_tools& with, enrolment& enrols, member_links& links, format_gate& gate)
      : cluster_part(with), enrols_(enrols), links_(links), gate_(gate),
        first_vip_(known_.state->consensus_enabled ? known_.state->virt_addr : std::string()) {}

  /// A change of this member alone is undone unless the others reach it. That of a site stays pending until a majority has made it.
  answer_t renumber(msg::renumber_node call);
  /// Call at each look. Moves the API's listener, finds the interfaces of virtual IPs, and completes or undoes a
  /// renumbering. `view` may be null.
  boost::asio::awaitable<void> follow(msg::view_ptr view, const msg::consensus_status& status);
  /// Whether a first virtual IP of `address` may need another VirtInterface than the present one.
  [[nodiscard]] bool changes_subnet(const std::string& address) const;
  boost::asio::awaitable<host_facts> host();

private:
  // These return an empty string, or what failed.
  boost::asio::awaitable<std::string> apply(const renumber_intent& addresses);
  /// Nothing deletes it.
  boost::asio::awaitable<std::string> save_intent(std::optional<renumber_intent> intent);
  /// `linked`: the links before the change. Members that were up must respond.
  boost::asio::awaitable<std::string> check_reachable(std::map<std::string, bool> linked);
  [[nodiscard]] bool is_recorded() const;
  /// Moves VirtInterface to the subnet of the first virtual IP, if no interface was in it when the address changed.
  boost::asio::awaitable<void> follow_first_vip();
  boost::asio::awaitable<void> find_interfaces();
  boost::asio::awaitable<void> resolve_intent();
  /// Moves a member with a DNS name to its host's new address.
  boost::asio::awaitable<void> follow_name();
  /// Reports a script that is missing here, before a failover shows it.
  boost::asio::awaitable<void> check_script();

  enrolment& enrols_;
  member_links& links_;
  format_gate& gate_;
  bool may_have_intent_ = true; ///< on the disk
  std::chrono::steady_clock::time_point next_search_;
  std::string first_vip_; ///< for which VirtInterface was chosen; empty while this node holds none
  std::chrono::steady_clock::time_point next_first_search_;
  std::chrono::steady_clock::time_point next_host_check_;
};

} // namespace holdfast::cluster
