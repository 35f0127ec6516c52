// Asks a server how far a current copy of its log must reach (GET system/backup/position).
#pragma once

#include "store/standby_records.hpp"
#include "tools/holdfast/client/session.hpp"

#include <string>

namespace holdfast::cli {

struct source_position {
  bool confirmed = false; ///< `index` covers every write that was acknowledged before the request
  bool alone = false;     ///< the active node of a pair could not ask the others whether one was promoted
  std::uint64_t index = 0;
  std::uint64_t time_ms = 0;
  std::uint64_t dissolved = 0;      ///< index of the last `ha dissolve`
  std::optional<std::string> ha_id; ///< empty for a standalone node; nothing: not reported
  msg::epoch epoch;
  std::string secrets; ///< JSON for recovery_keys.hpp; empty: not reported
};

/// Repeating the request will not help.
struct credentials_refused : failure {
  using failure::failure;
};

/// As session::call_any(), but throws credentials_refused with the likely cause.
[[nodiscard]] reply call_for_backup(session& server, request what);

/// Throws failure if the server cannot confirm its position, unless `allow_stale` is set.
[[nodiscard]] source_position ask_position(session& server, bool allow_stale);

} // namespace holdfast::cli
