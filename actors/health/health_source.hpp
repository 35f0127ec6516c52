// Gathers the health report of this member. It runs in the task of its caller and bounds every request to an
// actor, so that it works whichever actor is down. Loop thread only.
#pragma once

#include "actors/health/health_report.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/asker.hpp"
#include "actors/runtime/published.hpp"
#include "actors/runtime/shared/state_verdict.hpp"
#include "actors/runtime/watched_value.hpp"
#include "messages/standby.hpp"

#include <functional>

namespace holdfast::node {

struct health_source {
  runtime::asker* ask = nullptr;
  runtime::directory_ptr directory;
  // Relays.
  msg::consensus_actor consensus;
  msg::log_writer_actor log_writer;
  msg::links_actor links;
  msg::vip_actor vip;
  msg::files_actor files;
  // Published by other actors.
  std::shared_ptr<const runtime::published<msg::ha_state_ptr>> ha_state;
  std::shared_ptr<const runtime::published<msg::cluster_snapshot_ptr>> cluster;
  std::shared_ptr<const runtime::watched_value<msg::standby_place_ptr>> place;
  msg::state_verdict_ptr verdict;

  std::function<msg::node_status(const std::optional<msg::consensus_status>&)> node_status;
  std::function<msg::installed_program()> installed;
  raft::limits limits;
  bool supervised = false;
  space::tracker_ptr tracker{};

  /// All but `api` and `trends`.
  [[nodiscard]] boost::asio::awaitable<msg::member_health> report() const;
  [[nodiscard]] boost::asio::awaitable<runtime::asked<msg::vip_report>> report_vip() const;
  /// How long to wait for that actor. A suspended one is still asked, so that the supervisor sees it stuck.
  [[nodiscard]] std::chrono::milliseconds patience_with(msg::part actor) const;
  [[nodiscard]] bool is_paired() const;

private:
  void add_published(health_inputs& into) const;
};

} // namespace holdfast::node
