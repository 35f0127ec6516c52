// What the files of role_keeper share. Event loop only, but for the disk's thread.
#pragma once

#include "actors/standby/gate/gate_keeper.hpp"
#include "actors/standby/roles/known_nodes.hpp"
#include "actors/standby/roles/role_keeper.hpp"
#include "actors/standby/streams/stream_list.hpp"

#include <boost/asio/thread_pool.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::standby {

/// Why a node with that role takes no writes.
[[nodiscard]] msg::write_bar bar_of(msg::standby_role role);

struct role_keeper::state {
  using instant = std::chrono::steady_clock::time_point;

  state(const standby_tools& with, gate_keeper& the_gate, stream_list& the_streams)
      : gate(the_gate), streams(the_streams),
        nodes(std::make_shared<known_nodes>(with.config.executor, with.poke)) {}
  ~state() { nodes->close(); }

  gate_keeper& gate;
  stream_list& streams;
  std::shared_ptr<known_nodes> nodes;
  /// Writes raft/standby.json, one after the other. Made at the first use: most nodes are in no pair.
  std::optional<boost::asio::thread_pool> disk;
  [[nodiscard]] boost::asio::thread_pool::executor_type disk_executor() {
    if (!disk)
      disk.emplace(1);
    return disk->get_executor();
  }

  bool known = false;    ///< facts_.role is what the disk says
  bool serves = false;   ///< writes are taken here
  bool carries = false;  ///< nobody else has the virtual address
  bool changing = false; ///< a change of role is under way
  bool asking = false;   ///< whether this active node was overtaken
  bool reading = false;
  bool writing = false;       ///< the records of the pair
  bool detached = false;      ///< the sink follows nobody, for its log is being made this node's own
  bool records_whole = false; ///< they were read from a store that has all of its last life
  bool head_follows = false;  ///< a sink stands in the place of consensus
  bool only_vote = false;     ///< this node leads, and nobody else has a vote
  bool planned = false;       ///< the last active node gave up its role, and the address with it
  std::string own_record;     ///< in the store, as JSON
  std::optional<msg::revision> fence_rev; ///< of facts_.fence; nothing: the store had none
  instant next_reading{};
  instant looked{};
  instant missed_until{}; ///< only a later frame from the source proves that this standby is in sync
  instant next_probe{};
  bool probing = false;
  std::chrono::system_clock::time_point looked_at{};
  msg::sync_state before_loss = msg::sync_state::connecting; ///< of the sink, when it last had a source
  std::uint64_t source_last = 0;                             ///< the same
  std::string trouble;                                       ///< as told in facts_.trouble
};

} // namespace holdfast::standby
