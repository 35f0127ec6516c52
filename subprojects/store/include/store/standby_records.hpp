// Who was the active node of a synchronous pair, and from which entry of the log on. An epoch is a number and the node that
// began it: two people can promote two nodes at the same moment, and equal numbers alone would mix their logs (C-11).
//
//   where                          what                                                    written by
//   _cluster fence                 {"Epoch","Node","Index","Time","Forced","Before":[{"Epoch","Node","Index"},…]}    the node that was promoted
//   _cluster handover              the last epoch that began with all writes of the one before    the node that was promoted
//   _cluster standby/<ConsensusID> {"Name","ApiUrl","PublicKey","Purpose"}                 the active, at the first contact
//   raft/standby.json              {"Role","Epoch","Node","Complete","SeenEpoch","SeenNode","Forced","Index"}    each node for itself
//
// Pure; any thread. Requirements: SYN-11.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

inline constexpr std::string_view fence_key = "fence";
inline constexpr std::string_view handover_key = "handover";
inline constexpr std::string_view standby_keys = "standby/";

struct epoch {
  std::uint64_t number = 0; ///< 0: none was seen yet
  std::string node;         ///< ConsensusID of the node that began it
  auto operator<=>(const epoch&) const = default;
};

/// An epoch and the index of its first entry.
struct begun_epoch {
  epoch which;
  std::uint64_t index = 0;
  bool operator==(const begun_epoch&) const = default;
};

/// The present epoch and those before it.
struct fence_record {
  static constexpr std::size_t most_before = 64;

  begun_epoch now;
  std::uint64_t time_ms = 0;       ///< log time of the promotion
  bool forced = false;             ///< somebody accepted that writes may be missing
  std::vector<begun_epoch> before; ///< oldest first, at most most_before
  bool operator==(const fence_record&) const = default;
};
[[nodiscard]] std::string to_json(const fence_record& record);
[[nodiscard]] std::optional<fence_record> parse_fence(std::string_view json);
/// The record of the next epoch; drops the oldest one when there are too many.
[[nodiscard]] fence_record next_fence(const fence_record& last, begun_epoch now, std::uint64_t time_ms,
                                      bool forced);

/// Up to which entry two logs can be equal, as their epochs tell. A log that goes on in the same epoch is equal as far as
/// both go: then the answer is the largest number. Nothing: no epoch is known to both, so a base must be taken.
[[nodiscard]] std::optional<std::uint64_t> last_common_index(const fence_record& one,
                                                             const fence_record& other);

/// Whether a node may give its log up for one with the history `theirs`. `own`: the epoch of its last whole copy; `history`:
/// that of its log, empty while it is not known. False for a node that began anew on an empty disk: it shares no epoch with
/// its standby, which has the only copy.
[[nodiscard]] bool of_one_pair(const epoch& own, const fence_record& history, const fence_record& theirs);

/// Why a consumer follows.
enum class stream_purpose : std::uint8_t {
  standby = 1,  ///< may be promoted; writes wait for it while it is in sync
  observer = 2, ///< an off-site copy: never promoted, never waited for
  backup = 3,   ///< no node at all
};
[[nodiscard]] std::string_view to_string(stream_purpose purpose);

/// A node that follows, as the active knows it.
struct standby_record {
  std::string name; ///< host name, for people
  std::string api_url;
  std::string public_key; ///< base64 of 32 bytes: its streams and answers are believed by it
  stream_purpose purpose = stream_purpose::standby;
  bool operator==(const standby_record&) const = default;
};
[[nodiscard]] std::string to_json(const standby_record& record);
[[nodiscard]] std::optional<standby_record> parse_standby(std::string_view json);
[[nodiscard]] inline bool parse_record(std::string_view json, standby_record& out) {
  const auto parsed = parse_standby(json);
  out = parsed.value_or(out);
  return parsed.has_value();
}

enum class standby_role : std::uint8_t {
  waiting,   ///< a passive that never had a whole copy: serves its status alone
  passive,   ///< follows the active
  promoting, ///< on its way to active; goes on after a crash
  active,
  yielded,  ///< was active, hands out its log, follows the next active
  diverged, ///< was active and heard of a newer epoch: gives up what it wrote alone, then follows
};
[[nodiscard]] std::string_view to_string(standby_role role);

/// This node's part in a pair, as it survives a restart.
struct role_record {
  standby_role role = standby_role::waiting;
  epoch own;               ///< the epoch whose log this node has
  bool complete = false;   ///< a first copy ended: the node may be promoted
  epoch seen;              ///< the highest one that this node heard of
  bool forced = false;     ///< this promotion was begun by somebody who accepted that writes may be missing
  std::uint64_t begun = 0; ///< no entry before this one is of the epoch `own`; 0: not known yet
  bool operator==(const role_record&) const = default;
};
[[nodiscard]] std::string to_json(const role_record& record);
/// Nothing for what is no such record: a node with such a file does not start.
[[nodiscard]] std::optional<role_record> parse_role(std::string_view json);

/// Another node of the pair, for status calls.
struct pair_node {
  std::string id; ///< ConsensusID
  std::string name;
  std::string api_url;
  std::string api_fingerprint; ///< as that node signed it; empty: not known
  bool observer = false;
  bool reachable = false;
  bool active = false;

  bool operator==(const pair_node&) const = default;
};

/// This node's place in its pair, for whoever acts on it: the virtual address, health/active, refusals that name the active.
struct standby_place {
  bool paired = false;
  bool serves = false;  ///< takes writes
  bool carries = false; ///< may hold the virtual address: nobody else does
  bool passive = false; ///< as ha-state.json says it: another node is the active one, or was
  bool whole = false;   ///< the log here is that of the pair: what it says of roots and token counts
  std::string active_id;
  std::string active_url;
  std::vector<pair_node> others{};
  bool operator==(const standby_place&) const = default;
};
using standby_place_ptr = std::shared_ptr<const standby_place>;

} // namespace holdfast::msg
