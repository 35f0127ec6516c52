// Tells the API how this node stands: who is active, and how to reach it. Loop thread only.
#pragma once

#include "actors/cluster/lifecycle/life_cycle.hpp"
#include "actors/cluster/member_links.hpp"
#include "actors/cluster/upkeep/backup_care.hpp"
#include "actors/cluster/upkeep/trust_watch.hpp"

namespace holdfast::cluster {

class routing : cluster_part {
public:
  routing(const cluster_tools& with, const member_links& links, const trust_watch& trust,
          const backup_care& backups, life_cycle& life)
      : cluster_part(with), links_(links), trust_(trust), backups_(backups), life_(life) {}

  /// The cluster_snapshot. show() does this too.
  void publish() const;

  void show();

private:
  [[nodiscard]] msg::member_row row_of(const msg::member_info& member) const;
  [[nodiscard]] msg::member_health health_facts() const;
  [[nodiscard]] std::vector<msg::routed_member> shown_members() const;
  void journal_members(const std::vector<msg::routed_member>& now);

  const member_links& links_;
  const trust_watch& trust_;
  const backup_care& backups_;
  life_cycle& life_;
  std::vector<msg::routed_member> journalled_;
};

} // namespace holdfast::cluster
