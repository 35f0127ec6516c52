// Feeds the sync_gate with what the streams and the log's writer say, and carries its verdict out: the apply_gate of the
// process, events, log lines, the histogram of acks. Only on the active node of a pair; elsewhere the gate stands open.
// Requirements: SYN-16, B-06.
#pragma once

#include "actors/standby/gate/sync_gate.hpp"
#include "actors/standby/standby_part.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <string>

namespace holdfast::standby {

class gate_keeper : public standby_part {
public:
  explicit gate_keeper(const standby_tools& with);
  ~gate_keeper();

  /// facts_.streams or facts_.synced changed. Cheap: called for every ack and every sync.
  void look();
  /// The role changed: the gate begins anew, or opens.
  void begin_role();
  /// Refuses new writes from now on for that reason; `none`: the gate's own verdict counts again.
  void bar(msg::write_bar why);
  /// True once every standby in sync has everything that this node has; false after `limit`, or when nobody is in sync.
  boost::asio::awaitable<bool> all_have_all(std::chrono::milliseconds limit);
  /// The standbys that are in sync.
  [[nodiscard]] std::set<std::string> counted() const;
  /// These standbys hold content that is to get a name. The others are in sync no more, or strict rules refuse the name.
  [[nodiscard]] msg::content_copies count_holders(const std::set<std::string>& holders);
  /// Fills what status calls show of the gate.
  void show(msg::standby_status& into) const;

private:
  struct state;

  void raise(std::uint64_t ceiling);
  void wake_at(std::chrono::steady_clock::time_point when);
  boost::asio::awaitable<void> read_records();
  void take_records(const std::set<std::string>& registered, bool restarted);
  /// On the first member of a cluster that was a pair. A standby that becomes a member has no stream any more, and goes on
  /// counting by what its log has, until it votes.
  boost::asio::awaitable<void> follow_learners();
  void tell_states();

  std::shared_ptr<state> state_;
};

} // namespace holdfast::standby
