// Stores member priorities and the failback setting. consensus/priority_rule.hpp acts on them. Loop thread only.
#pragma once

#include "actors/cluster/format_gate.hpp"

namespace holdfast::cluster {

class priorities : cluster_part {
public:
  priorities(const cluster_tools& with, format_gate& gate) : cluster_part(with), gate_(gate) {}

  /// On the active member, also when another one was asked.
  answer_t manage(msg::manage_priorities call);
  void tell_consensus() const;

private:
  format_gate& gate_;
};

} // namespace holdfast::cluster
