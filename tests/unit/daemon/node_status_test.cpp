// Every role and phase of a node, on every output that reports it.
#include "actors/api/system/metrics.hpp"
#include "actors/api/system/system_json.hpp"
#include "actors/health/health_report.hpp"
#include "actors/serving/node_status.hpp"
#include "tools/holdfastd/status_text.hpp"
#include "util/json_value.hpp"

#include <doctest/doctest.h>

using namespace holdfast;

namespace {

struct status_row {
  msg::node_role role;
  std::string active; ///< as consensus knows it; this node is "self"
  bool awaits_enrolment;
  msg::part_set faults;
  // The expected values.
  bool probe;  ///< /health/active and holdfast_active
  bool info;   ///< ha_is_active
  bool stream; ///< Active in the console's stream
  std::string word;
  std::string systemd;
};

/// What the actors of a node in that row report.
struct status_sources {
  explicit status_sources(const status_row& row) {
    using enum msg::node_role;
    consensus.node_id = "self";
    consensus.active_id = consensus.leader_id = routing.active_id = row.active;
    consensus.set_role(row.active == "self" ? raft::role::leader : raft::role::follower);
    consensus.own.faults = row.faults;
    routing.clustered = state.consensus_enabled =
        row.role == active || row.role == passive || row.role == removed;
    routing.active = row.role != passive && row.role != removed;
    routing.removed = row.role == removed;
    routing.forming = row.role == forming;
    place.paired = row.role == pair_active || row.role == pair_standby || row.role == pair_empty;
    place.serves = row.role == pair_active;
    bar = row.role == pair_empty     ? msg::write_bar::waiting
          : row.role == pair_standby ? msg::write_bar::fenced
                                     : msg::write_bar::none;
    state.consensus_id = "self";
  }

  msg::consensus_status consensus;
  msg::routing_view routing;
  msg::standby_place place;
  msg::write_bar bar;
  msg::ha_state state;
};

bool is_active_in_stream(const status_sources& from, const msg::node_status& status) {
  node::health_inputs inputs;
  inputs.state = std::make_shared<const msg::ha_state>(from.state);
  inputs.cluster = std::make_shared<const msg::cluster_snapshot>();
  inputs.node = status;
  inputs.consensus = from.consensus;
  return node::health_report(inputs).holds_role();
}

void check_outputs(const status_row& row, msg::store_phase phase) {
  const status_sources from(row);
  const auto status = serving::derive_status(
      {&from.consensus, &from.routing, &from.place, from.bar, phase, row.awaits_enrolment});
  CHECK(status.role == row.role);
  CHECK(status.phase == phase);
  CHECK(status.serves_clients() == row.probe);
  api::metrics_input metrics;
  metrics.node = status;
  metrics.status = from.consensus;
  CHECK(api::metrics_text(metrics).find(row.probe ? "\nholdfast_active 1\n" : "\nholdfast_active 0\n") !=
        std::string::npos);
  const auto info =
      json::parse(api::info_json({}, from.state, status, from.consensus, {}, nullptr, {}, nullptr));
  REQUIRE(static_cast<bool>(info));
  CHECK(json::flag_at(*info, "ha_is_active") == row.info);
  CHECK(std::string(json::text_at(*info, "ha_status")) == row.word);
  CHECK(is_active_in_stream(from, status) == row.stream);
  CHECK(daemon::status_text(status, from.consensus, {}).starts_with(row.systemd));
}

} // namespace

TEST_CASE("every output reports the same status for every role and phase") {
  using enum msg::node_role;
  const msg::part_set no_replay{msg::part::replay};
  const std::vector<status_row> table{
      {standalone, "self", false, {}, true, true, true, "Up", "standalone"},
      {standalone, "", false, {}, false, false, false, "Connecting", "standalone, not serving"},
      {standalone, "self", true, {}, false, true, true, "Up", "waiting to join"},
      {forming, "self", true, {}, false, false, false, "Connecting", "waiting to form"},
      {active, "self", false, {}, true, true, true, "Up", "active"},
      {active, "", false, {}, false, false, false, "Connecting", "no member is active"},
      {active, "self", false, no_replay, false, false, true, "In-Sync", "not serving"},
      {passive, "other", false, {}, false, false, false, "In-Sync", "passive"},
      {passive, "", false, {}, false, false, false, "Connecting", "no member is active"},
      {passive, "self", false, {}, false, false, true, "In-Sync", "not serving"},
      {removed, "", false, {}, false, false, false, "Connecting", "removed"},
      {removed, "self", false, {}, false, false, false, "In-Sync", "removed"},
      {pair_active, "self", false, {}, true, true, true, "Up", "active node of a pair"},
      {pair_standby, "self", false, {}, false, false, false, "In-Sync", "passive node of a pair"},
      {pair_empty, "", false, {}, false, false, false, "Connecting", "passive node of a pair"},
  };
  for (const auto& row : table) {
    for (const auto phase :
         {msg::store_phase::replaying, msg::store_phase::catching_up, msg::store_phase::ready}) {
      CAPTURE(&row - table.data());
      check_outputs(row, phase);
    }
  }
}

TEST_CASE("a node whose consensus does not respond is not active") {
  const auto status = serving::derive_status({});
  CHECK_FALSE(status.holds_role());
  CHECK_FALSE(status.serves_requests);
  CHECK(daemon::status_text(status, std::nullopt, {}) == "the replicated state does not respond");
}
