// The addresses of this member. After a change it dials the others and updates its record, and the leader then updates the
// configuration. Its identity, vote and log stay. Loop thread only.
#pragma once

#include "actors/cluster/enrolment/enrolment.hpp"
#include "actors/cluster/format_gate.hpp"
#include "actors/cluster/member_links.hpp"

namespace holdfast::cluster {

class own_addresses : cluster_part {
public:
  own_addresses(const cluster_tools& with, enrolment& enrols, member_links& links, format_gate& gate)
      : cluster_part(with), enrols_(enrols), links_(links), gate_(gate) {}

  /// A change of this member alone is undone unless the others reach it. That of a site stays pending until a majority has made it.
  answer_t renumber(msg::renumber_node call);
  /// Call after each read of known_facts::records. Puts the new URLs of other members there.
  void map_records();
  /// Call at each look. Moves the API's listener, finds the interfaces of virtual IPs, and completes a site's renumbering.
  boost::asio::awaitable<void> follow(const msg::consensus_status& status);

private:
  // These return an empty string, or what failed.
  boost::asio::awaitable<std::string> apply(const msg::ha_state& addresses);
  boost::asio::awaitable<std::string> await_record(std::chrono::seconds limit);
  boost::asio::awaitable<std::string> check_reachable();
  [[nodiscard]] bool is_recorded() const;
  /// Moves VirtInterface to the subnet of the first virtual IP.
  boost::asio::awaitable<void> follow_first_vip();
  boost::asio::awaitable<void> find_interfaces();

  enrolment& enrols_;
  member_links& links_;
  format_gate& gate_;
  bool old_urls_ = true; ///< the stored records have some
  bool changing_ = false;
  std::chrono::steady_clock::time_point next_search_;
  std::string first_vip_; ///< for which follow_first_vip() last searched
  std::chrono::steady_clock::time_point next_first_search_;
};

} // namespace holdfast::cluster
