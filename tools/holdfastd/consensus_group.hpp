// The three actors that hold the replicated state, as one group for the supervisor: log_writer, replay,
// consensus. Handles given out here outlive restarts of the group.
#pragma once

#include "actors/cluster/cluster_config.hpp"
#include "actors/cluster/enrolment/join_moves.hpp"
#include "actors/consensus/consensus_actor.hpp"
#include "actors/node/supervisor_actor.hpp"
#include "actors/replay/log/log_writer_actor.hpp"
#include "actors/replay/replay_actor.hpp"
#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/relay.hpp"
#include "actors/standby/sink/sink_impl.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace holdfast::daemon {

struct consensus_setup {
  replay::log_writer_config disk;
  consensus::consensus_config consensus;
  replay::replay_config replay;
  standby::sink_config sink;      ///< of lives in which this node follows
  bool follows = false;           ///< the first life is one of these
  msg::role_observer_actor observer;
  cluster::data_locations data;
};

class consensus_group {
public:
  consensus_group(caf::actor_system& system, runtime::directory_ptr directory, consensus_setup setup);

  [[nodiscard]] const msg::replay_group_actor& replay() const { return replay_.handle(); }
  [[nodiscard]] const msg::group_head_actor& consensus() const { return consensus_.handle(); }
  /// Refuses messages unless this node follows the active node of a pair.
  [[nodiscard]] const msg::sink_actor& sink() const { return sink_.handle(); }
  [[nodiscard]] std::shared_ptr<const runtime::group_snapshot> snapshot() const {
    return setup_.consensus.snapshot;
  }
  /// How long the log's syncs took, in all lives.
  [[nodiscard]] std::shared_ptr<const runtime::time_histogram> syncs() const { return setup_.disk.syncs; }
  [[nodiscard]] const msg::log_source_actor& log_writer() const { return log_writer_.handle(); }

  /// The next life begins with this: once none of the present actors lives, the data are moved, and the disk
  /// is opened as that node. Loop thread.
  void plan(msg::group_plan plan) { plan_ = std::move(plan); }
  /// The same for a node of a synchronous pair: what `plan` wants is done to the log, and a sink stands in the place of
  /// consensus where the node follows. Holds for all further lives. Loop thread.
  void plan(msg::standby_life plan) { standby_plan_ = std::move(plan); }
  /// Consensus and replay run in that lane, which outlives this object; null: in that of the requests, as a sink always does.
  void run_in(runtime::lane* core);
  /// See consensus_config::request_turns.
  [[nodiscard]] std::shared_ptr<std::atomic<std::uint64_t>> request_turns() const {
    return setup_.consensus.request_turns;
  }
  void set_sink(standby::sink_config sink) {
    setup_.sink = std::move(sink);
    setup_.sink.snapshot = setup_.consensus.snapshot;
  }
  /// After set_sink().
  void track_space(const space::tracker_ptr& tracker) {
    setup_.disk.tracker = setup_.replay.tracker = setup_.consensus.tracker = setup_.sink.tracker = tracker;
  }
  void set_digest_links(msg::supervising_links_actor links) { setup_.consensus.digests = std::move(links); }
  void set_vip_clients(msg::vip_clients_actor clients) { setup_.consensus.clients = std::move(clients); }
  void set_vip(msg::vip_actor vip) { setup_.consensus.vip = std::move(vip); }
  void count_syncs(std::shared_ptr<runtime::latency_buckets> into) {
    setup_.disk.sync_latencies = std::move(into);
  }
  void set_ha_state(std::function<msg::ha_state_ptr()> state) { setup_.replay.ha_state = std::move(state); }
  void set_observer(msg::role_observer_actor observer) { setup_.observer = std::move(observer); }

  /// For the supervisor; refers to this object, which must outlive it.
  [[nodiscard]] node::child_group as_child();

private:
  std::vector<caf::actor> start();
  void forget_told();
  void prepare_standby_life();
  [[nodiscard]] msg::group_head_actor start_head();
  void stopped();

  caf::actor_system& system_;
  runtime::directory_ptr directory_;
  consensus_setup setup_;
  std::optional<msg::group_plan> plan_;
  std::optional<msg::standby_life> standby_plan_;
  runtime::relay<msg::replay_group_actor> replay_;
  runtime::relay<msg::group_head_actor> consensus_;
  runtime::relay<msg::log_source_actor> log_writer_;
  runtime::relay<msg::sink_actor> sink_{system_};
};

} // namespace holdfast::daemon
