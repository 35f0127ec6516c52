// Commands that change the cluster or this node's identity run one at a time, in the order of their arrival. Loop thread only.
#pragma once

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/watched_value.hpp"

#include <list>
#include <memory>
#include <string>

namespace holdfast::cluster {

enum class command_kind : std::uint8_t {
  settings,
  removal,
  admission, ///< of another node
  enrolment, ///< of this node, whose files and log may disagree about its cluster meanwhile
};

/// The right to make changes. It ends with its last copy, and may outlive the queue.
using command_turn = std::shared_ptr<const void>;

class command_queue {
public:
  /// Null if earlier commands take longer than `limit`. `activity` continues "is busy", as in "removing node-2".
  boost::asio::awaitable<command_turn> wait_for_turn(command_kind kind, std::string activity,
                                                     std::chrono::milliseconds limit);

  [[nodiscard]] bool is_idle() const { return entries_->list.empty(); }
  [[nodiscard]] bool runs(command_kind kind) const {
    return !is_idle() && entries_->list.front().kind == kind;
  }
  /// Whether such a command runs or waits.
  [[nodiscard]] bool contains(command_kind kind) const;
  void describe_state(runtime::actor_state& out) const;
  /// For a command that did not get its turn on the node with that name.
  [[nodiscard]] std::string describe_busy(const std::string& node) const;

private:
  struct entry {
    command_kind kind;
    std::string activity;
    std::uint64_t request = runtime::current_request();
    runtime::clock::time_point arrived = runtime::clock::now();
  };
  struct entries {
    std::list<entry> list; ///< the first one has the turn
    runtime::watched_value<bool> departures;
  };
  std::shared_ptr<entries> entries_ = std::make_shared<entries>();
};

} // namespace holdfast::cluster
