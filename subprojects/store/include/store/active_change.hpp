// The record of a change of the active member: the key change/NUMBER of the prefix _cluster, which the successor writes.
// Nothing depends on it, and earlier releases replicate it without reading it. Pure; any thread.
#pragma once

#include "store/object_view.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::msg {

inline constexpr std::size_t active_changes_kept = 100;
/// The successor was started after the previous member had stopped serving, so it knows neither why nor when.
inline constexpr std::string_view cause_start = "start";
/// The same, but another member has told it since when no member has been active.
inline constexpr std::string_view cause_quorum = "quorum";

struct active_change {
  std::uint64_t term = 0;
  std::int64_t at_ms = 0; ///< Unix time of the activation, by the successor's clock
  std::string from_id{};  ///< ConsensusID; empty: not known
  std::string from_name{};
  std::string to_id{};
  std::string to_name{};
  std::string cause{}; ///< one of move_causes, cause_lost, cause_start or cause_quorum
  std::string user{};
  std::string reason{};        ///< the user's, or what the rule measured
  std::uint64_t outage_ms = 0; ///< without writes; a lower bound for cause_start

  static void fields(auto& self, auto&& map) {
    map("Term", self.term, "AtMs", self.at_ms, "From", self.from_id, "FromName", self.from_name);
    map("To", self.to_id, "ToName", self.to_name, "Cause", self.cause, "User", self.user);
    map("Reason", self.reason, "OutageMs", self.outage_ms);
  }
};

struct stored_change {
  std::string key;
  std::uint64_t index = 0; ///< in the log
  active_change change;
};

/// The oldest first.
[[nodiscard]] std::vector<stored_change> read_active_changes(const object_view& view);
/// Appends `change` to those that were read, and deletes the oldest beyond active_changes_kept.
[[nodiscard]] transaction append_active_change(const std::vector<stored_change>& stored,
                                               const active_change& change);

/// Why the previous member is no longer active: "server-1 became unreachable".
[[nodiscard]] std::string describe_cause(const active_change& change);
/// The sentence for the journal.
[[nodiscard]] std::string describe(const active_change& change);

} // namespace holdfast::msg
