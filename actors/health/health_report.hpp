// Combines what the actors of this member say into its health report. Pure.
#pragma once

#include "messages/cluster_snapshot.hpp"
#include "messages/files.hpp"
#include "messages/installed_program.hpp"
#include "messages/log_digest.hpp"
#include "messages/node_status.hpp"
#include "messages/vip.hpp"
#include "store/ha_state.hpp"
#include "store/member_health.hpp"
#include "util/error_table.hpp"

namespace holdfast::node {

/// An empty optional or pointer stands for an actor that did not respond.
struct health_inputs {
  msg::ha_state_ptr state;           ///< never null
  msg::cluster_snapshot_ptr cluster; ///< never null; outdated while `cluster` is down
  bool paired = false;
  msg::node_status node; ///< derived from `consensus`
  std::optional<msg::consensus_status> consensus;
  std::optional<msg::log_digest> log;
  std::int64_t log_response_us = 0;
  std::optional<std::vector<msg::link_row>> links;
  std::optional<msg::vip_status> vip;
  msg::files_status_ptr files;
  std::vector<msg::actor_row> actors;
  std::vector<msg::persistent_error> errors;
  msg::installed_program installed;
  raft::limits limits;
  std::string kernel;
  bool supervised = false;
  std::uint64_t state_differs = 0;
  std::int64_t time_ms = 0;
};

/// All but `api` and `trends`.
[[nodiscard]] msg::member_health health_report(const health_inputs& from);
[[nodiscard]] msg::vip_report vip_report(const health_inputs& from);

} // namespace holdfast::node
