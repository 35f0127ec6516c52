// What the daemon gives the room `standby` to work with.
#pragma once

#include "actors/runtime/asker.hpp"
#include "actors/runtime/bulk_pace.hpp"
#include "actors/runtime/shared/apply_gate.hpp"
#include "actors/runtime/watched_value.hpp"
#include "actors/standby/sink/contact_call.hpp"
#include "crypto/identity.hpp"
#include "messages/notice.hpp"
#include "messages/standby.hpp"
#include "net/tls/tls_context.hpp"
#include "store/ha_state.hpp"
#include "store/space/capacity.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace holdfast::standby {

struct standby_options {
  std::string join;  ///< --ha-join: the active's API; empty: https://<HA address>:<API port>/
  std::string token; ///< --ha-token, secret: opens the first contact alone
  std::chrono::milliseconds sync_wait{2'000}; ///< --ha-sync-wait
  bool strict = false;                        ///< --ha-sync strict: no write that one disk alone has
};

struct standby_config {
  boost::asio::any_io_executor executor;
  runtime::asker* ask = nullptr; ///< outlives the loop
  msg::replay_group_actor replay; ///< relays, as the next five
  msg::group_head_actor head;     ///< consensus, or the sink while this node follows
  msg::log_source_actor log_writer;
  msg::following_files_actor files;
  msg::vip_actor vip;
  msg::notice_sink_actor watchers;
  msg::apply_gate_ptr gate; ///< of the process
  /// Written here; the cluster and the API look at it.
  std::shared_ptr<runtime::watched_value<msg::standby_place_ptr>> place;
  msg::cluster_actor cluster{}; ///< hears that `place` has changed
  msg::sink_actor sink{};
  std::function<msg::ha_state_ptr()> ha_state; ///< reads the cluster's snapshot; never null
  std::shared_ptr<net::tls_slot> cluster_tls;
  net::private_key member_key = net::private_key::generate(); ///< signs what this node says of its epoch
  /// Asks the cluster to write the roots and the token of the pair to this node's state. An empty string, or what failed.
  keep_trust_call keep_trust;
  msg::node_actor node{};
  std::string base_root; ///< holds raft/, diverged/ and backup/
  std::uint16_t api_port = 0;
  standby_options options;
  std::shared_ptr<runtime::bulk_pace> pace;
  /// Held as long as work is under way: the end of the loop waits for its release.
  std::shared_ptr<void> life;
  /// `head` behind a door (actors/runtime/door.hpp): this loop runs it on the spot while the core is idle. May be null.
  msg::group_head_actor head_door;
  std::string name; ///< what people call this node: --drp-id, else the host name
  std::string file_root{};
  std::string
      former_url{}; ///< this node's API before its address changed; if it is a clone, the original runs there
  msg::vip_clients_actor clients{}; ///< outlives restarts; may be null

  /// Has the supervisor restart the consensus group. Returns at once.
  void begin_life(msg::standby_life plan) const {
    caf::anon_send(node, msg::renew_atom::value,
                   std::make_shared<const msg::restart_plan>(msg::restart_plan{std::move(plan)}));
  }
  space::tracker_ptr tracker{};
};

} // namespace holdfast::standby
