// How this member is: what `holdfast system ha doctor` asks each member for. Facts alone; what they mean is
// judged where all members' answers lie side by side. No secrets. Loop thread only.
#pragma once

#include "actors/cluster/upkeep/backup_care.hpp"
#include "actors/cluster/upkeep/trust_watch.hpp"
#include "actors/cluster/vip_calls.hpp"
#include "util/json_text.hpp"

namespace holdfast::cluster {

class health : cluster_part {
public:
  health(const cluster_tools& with, const vip_calls& vip, const backup_care& backups,
         const trust_watch& trust)
      : cluster_part(with), vip_(vip), backups_(backups), trust_(trust) {}

  boost::asio::awaitable<msg::member_health_ptr> report();

private:
  [[nodiscard]] msg::member_health own_facts() const;
  [[nodiscard]] std::vector<msg::peer_health> members(const msg::consensus_status& status) const;

  const vip_calls& vip_;
  const backup_care& backups_;
  const trust_watch& trust_;
};

} // namespace holdfast::cluster
