// What the parts of the room share: the facts that one finds out and others need, and the tools. Each part is an object on the
// event loop with coroutines. Whoever works on after an await holds `life` and looks at `facts_.closed`.
#pragma once

#include "actors/standby/roles/presence.hpp"
#include "actors/standby/standby_config.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace holdfast::standby {

struct standby_facts {
  msg::role_record role;   ///< as on the disk (role_keeper)
  msg::fence_record fence; ///< of this node's log (role_keeper, from the store)
  bool paired = false;     ///< this node is in synchronous mode (role_keeper)
  /// What the streams say, by ConsensusID or the stream's name. Kept after a connection ended, for as long as the gate waits
  /// for its return (stream_list).
  std::map<std::string, msg::stream_row> streams;
  std::uint64_t synced = 0;         ///< on this node's disk, as the log's writer told
  std::uint64_t committed = 0;      ///< a stream sends nothing after it
  /// The last turn that a stream has taken which nobody waits for (log_stream).
  std::chrono::steady_clock::time_point last_turn{};
  msg::sink_news sink;              ///< the last one, when this node follows
  std::uint64_t diverged_files = 0; ///< (fork_healer)
  std::string trouble;              ///< for people
  bool closed = false;              ///< nothing more begins
  std::string conflict;   ///< why this node neither serves nor follows until its restart (role_keeper)
  std::string caller_url; ///< of a node that has probed this one and is to be probed in turn (contact_host)
  std::uint64_t serving_since_ms = 0; ///< (role_keeper)
};

using msg::outcome;
[[nodiscard]] inline msg::standby_answer refused(outcome why, std::string message) {
  return msg::standby_answer::refused(why, std::move(message));
}

struct standby_tools {
  const standby_config& config;
  standby_facts& facts;
  std::function<void()> poke; ///< something changed: the room looks at everything again soon
  std::weak_ptr<void> life;   ///< the room
};

class standby_part {
protected:
  explicit standby_part(const standby_tools& with)
      : config_(with.config), facts_(with.facts), poke_(with.poke), life_(with.life) {}

  /// Runs `work` on the loop. The room lives until it ends; what it throws is logged under `what`.
  void begin(const char* what, std::function<boost::asio::awaitable<void>()> work) const;
  /// This node as the others are to know it.
  [[nodiscard]] msg::standby_record own_record() const;
  [[nodiscard]] presence own_presence() const;
  /// Tells watchers of events: type `standby`, for instance action `lost` with the node as key.
  void tell(const std::string& action, const std::string& node, msg::notice_fields object = {}) const;

  const standby_config& config_;
  standby_facts& facts_;
  std::function<void()> poke_;
  std::weak_ptr<void> life_;
};

} // namespace holdfast::standby
