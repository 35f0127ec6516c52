// A member judges itself by the health rules (docs/operate/failover.md): which sign it shows, and whether for long enough. Every
// member does so, active or not, since its digest says whether it could take over. Pure: times are handed in.
//
// A false move costs more than a slow one. So time in which the process stood still counts for no rule but R9, and there as one
// late second, however long it was.
#pragma once

#include "messages/vitals.hpp"
#include "store/member_digest.hpp"

#include <raft/core.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::consensus {

/// What is so at this moment.
struct health_facts {
  msg::actor_health actors;
  std::string diverged;      ///< why the state cannot be trusted; empty: it can
  bool disk_full = false;
  bool disk_stalled = false;
  std::string address_trouble; ///< why the virtual address cannot stay here; empty: it can
  bool balanced = false;       ///< no member carries a virtual address
  msg::host_vitals host;
  std::uint32_t listener_failures = 0;
  std::uint64_t active_term = 0; ///< in which this member is active; 0: it is not
  raft::duration election_timeout{0};
  std::size_t other_voters = 0;
  std::vector<const msg::member_digest*> others; ///< the fresh digests of those; borrowed
  bool low_space = false;
  std::string shortage{};          ///< why it cannot hold the data; empty: it can
  std::string file_root_trouble{}; ///< empty: none
  raft::duration disk_wait{0};     ///< the age of the oldest unfinished write to the log
  raft::limits limits{};
  msg::listener_faults listeners{};
  std::vector<std::chrono::milliseconds> clock_offsets{}; ///< of the other voters that are heard
  std::optional<std::chrono::milliseconds> median_offset{}; ///< of one of them for which has_median_clock() holds
  std::string link_trouble{};  ///< why another member has better links; empty: none has
  bool file_root_stalled = false;
};

struct health_verdict {
  unsigned rule = 0; ///< 0: well
  bool cannot_serve = false;
  std::uint16_t signs = 0; ///< msg::member_digest::signs
  std::string figures;     ///< what was measured, for people
  std::vector<msg::part_fault> faults{};
  msg::part_set unstable{};
};

/// Whether a member with these faults must not become active. Faults of the listener, the clock and low disk space have rules of
/// their own, which limit how often the role moves.
[[nodiscard]] inline bool blocks_activation(msg::part_set faulty) {
  const auto duties =
      msg::duty_table::remaining(
          faulty.without({msg::part::listener, msg::part::log_space, msg::part::capacity, msg::part::clock}));
  return !duties.has(msg::duty::serve_requests) || !duties.has(msg::duty::store_writes);
}

/// Whether syncs stall on so many voters that every election must wait for one of them.
[[nodiscard]] bool elections_are_slow(const msg::member_digest& own, const health_facts& facts);

/// So often the loop that serves clients gives a sign of life to a core that has a thread of its own.
inline constexpr auto request_pulse = std::chrono::milliseconds(100);

class own_health {
public:
  /// The loop has turned: a timer that was to come after `meant` is here.
  void ticked(raft::instant now, raft::duration meant);
  /// The supervisor spoke. Before its first word nothing is expected of it.
  void pulse() { supervisor_silent_ = raft::duration{0}; }
  /// The loop that serves clients gave a sign of life. Before its first one nothing is expected of it.
  void requests_turned() { requests_still_ = raft::duration{0}; }
  /// For 2 s; and for a minute.
  [[nodiscard]] bool requests_stand_still() const;
  [[nodiscard]] bool requests_hang() const;
  /// To be called at least once a second, with times that do not go back.
  [[nodiscard]] health_verdict judge(const health_facts& facts, raft::instant now);
  /// The most that the core's loop was late in the last second or two.
  [[nodiscard]] raft::duration loop_late() const;

private:
  struct late_second {
    std::int64_t second = 0;
    raft::duration most{0};     ///< of the core's loop
    raft::duration requests{0}; ///< of the loop that serves clients
  };

  /// Each of these notes its sign in `out`, and names itself there unless an earlier one did.
  void judge_disk_wait(const health_facts& facts, raft::instant now, health_verdict& out);
  void judge_clock(const health_facts& facts, raft::instant now, health_verdict& out);
  void judge_supervisor(health_verdict& out) const;
  void judge_file_root(const health_facts& facts, raft::instant now, health_verdict& out);
  void judge_check(const health_facts& facts, raft::instant now, health_verdict& out);
  void judge_syncs(const health_facts& facts, raft::instant now, health_verdict& out);
  void judge_room(const health_facts& facts, health_verdict& out);
  void judge_loop(const health_facts& facts, raft::instant now, health_verdict& out);
  void judge_reach(const health_facts& facts, raft::instant now, health_verdict& out);

  std::optional<raft::instant> last_tick_;
  std::optional<raft::duration> supervisor_silent_;
  std::optional<raft::duration> requests_still_;
  std::deque<late_second> seconds_; ///< of the last ten, those in which the loop turned
  std::optional<raft::instant> slow_since_;
  std::optional<raft::instant> late_since_;
  std::optional<raft::instant> badly_linked_since_;
  std::optional<raft::instant> outvoted_since_;
  std::optional<std::chrono::milliseconds> clock_error_; ///< while the clock is faulty
  raft::instant running_since_; ///< the end of the process's last pause
  raft::instant slow_write_until_;
  raft::instant stalled_write_until_;
  raft::instant unreached_until_;
  raft::instant check_failed_until_;
  raft::instant file_root_unstable_until_;
  std::uint64_t last_free_ = 0;
  bool short_of_room_ = false;
};

} // namespace holdfast::consensus
