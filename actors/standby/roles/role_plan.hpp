// Which role a node has when it starts, whether it may change it, and who of several active ones goes on. Pure.
// Requirements: SYN-04, SYN-09, SYN-10, SYN-11, TRB-06, CFG-09.
#pragma once

#include "messages/standby.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::standby {

struct start_facts {
  bool enabled = false;                   ///< HA without consensus
  bool passive = false;                   ///< `Passive` of ha-state.json
  bool empty_log = false;                 ///< its log was made and holds no entry
  std::optional<msg::role_record> record; ///< raft/standby.json
  bool edited =
      false; ///< `Passive` differs from what this node wrote there last: a person did it while all were stopped
};
struct start_role {
  bool paired = false;
  msg::standby_role role = msg::standby_role::active;
  bool ask_first = false; ///< ask the others for their epoch before anything is served
  bool forced = false;    ///< promoted by the edit
  /// It waited until now, or until a start that ended too early: the log that it kept free for another node's becomes its own.
  bool adopts = false;
};
[[nodiscard]] start_role plan_start(const start_facts& facts);
/// What raft/standby.json says once that start is decided. `self`: ConsensusID.
[[nodiscard]] msg::role_record
begin_record(const start_role& start, const std::optional<msg::role_record>& last, const std::string& self);
/// The same node on its way to the epoch after every one that it heard of.
[[nodiscard]] msg::role_record promoted(msg::role_record last, const std::string& self, bool forced);

/// What another node says of itself.
struct heard_epoch {
  std::string node;
  msg::epoch now;
  msg::standby_role role = msg::standby_role::passive;
  std::uint64_t index = 0;
  std::string fingerprint{}; ///< of its API certificate
};

struct role_wish {
  bool active = false;
  bool force = false;
  bool has_peers = true;    ///< another node is registered that could have been promoted
  bool peer_silent = false; ///< one of them did not respond
};
struct role_answer {
  enum class step : std::uint8_t {
    nothing, ///< it has that role already: 200
    yield,   ///< bar writes, wait for the standbys, give the address and the role up
    take,    ///< have the active step down first, then promote
    fetch,   ///< the active has yielded: fetch what is missing, then promote
    promote, ///< nobody answers
    refuse,  ///< 409 with `text`
  };
  step what = step::refuse;
  std::string text; ///< for people: the refusal, or the warning of the answer
};
/// `heard`: the other nodes that answered within the last second. `sink` of a node that follows; where the source is lost,
/// with the state from before.
[[nodiscard]] role_answer plan_change(const role_wish& wish, const msg::role_record& own,
                                      const msg::sink_news& sink, const std::vector<heard_epoch>& heard,
                                      const std::vector<msg::stream_row>& streams);

/// True when an active node in epoch `own` must give way.
[[nodiscard]] bool overtaken(const msg::epoch& own, const msg::epoch& heard);
/// True when the other node has entries of epoch `own` that the active one, whose log ends at `last`, has lost: it sends nothing
/// that is not on its own disk.
[[nodiscard]] bool has_lost(const msg::epoch& own, std::uint64_t last, const heard_epoch& other);

} // namespace holdfast::standby
