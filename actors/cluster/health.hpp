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

  answer_t report();

private:
  void write_upkeep(msg::json_object& out) const;
  [[nodiscard]] std::string links_json(const std::vector<msg::link_row>& rows) const;
  [[nodiscard]] std::string progress_json(const msg::consensus_status& status) const;
  [[nodiscard]] std::string members_json(const msg::consensus_status& status) const;
  void write_vitals(const msg::consensus_status& status, msg::json_object& out) const;

  const vip_calls& vip_;
  const backup_care& backups_;
  const trust_watch& trust_;
};

} // namespace holdfast::cluster
