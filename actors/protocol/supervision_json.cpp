#include "actors/protocol/supervision_json.hpp"

#include "util/json_fields.hpp"

#include <algorithm>

namespace holdfast::protocol {

namespace {

struct part_entry {
  std::string part;
  std::string_view condition;
  std::uint64_t repairs = 0;
  std::string reason;
  std::string refusal;
  static void fields(auto& self, auto&& map) {
    map("Part", self.part, "Condition", self.condition, "Repairs", self.repairs, "Reason", self.reason);
    map("DaemonRestartRefusal", self.refusal);
  }
};

struct member_entry {
  std::string consensus_id;
  bool leads = false;
  std::vector<std::string> lacks{};
  std::vector<part_entry> parts{};
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Leads", self.leads, "Lacks", self.lacks, "Parts", self.parts);
  }
};

member_entry entry_for(const std::string& consensus_id, const msg::supervisor_report& report,
                       const msg::capability& able) {
  member_entry out{consensus_id, report.leads};
  auto lost = able.lost_duties();
  for (const auto& fault : able.faults) {
    if (const auto part = msg::duty_table::find(fault.part); !part || !msg::duty_table::row(*part).is_actor)
      out.parts.push_back({fault.part, "faulty", 0, fault.reason, {}});
  }
  for (const auto& one : report.actors) {
    // Without consensus a member sends no digest, so only its supervisor tells what it lacks.
    if (!able.duties && !one.reason.empty())
      lost.add(msg::duty_table::row(one.actor).needed_for);
    out.parts.push_back({std::string(msg::duty_table::row(one.actor).name),
                         msg::actor_condition_names.at(static_cast<std::size_t>(one.condition)), one.repairs,
                         one.reason, one.daemon_restart_refusal});
  }
  out.lacks = msg::names_of(lost);
  return out;
}

} // namespace

std::string supervision_json(const msg::supervision_view& view, const msg::member_health& health) {
  std::vector<member_entry> out;
  for (const auto& member : view.members) {
    const auto peer = std::ranges::find(health.members, member.raft_id, &msg::peer_health::raft_id);
    if (out.empty())
      out.push_back(entry_for(health.consensus_id, member.report, health.able));
    else if (peer != health.members.end())
      out.push_back(entry_for(peer->consensus_id, member.report, peer->able));
  }
  return json::encode(out);
}

} // namespace holdfast::protocol
