// Asks a server how far a current copy of its log must reach (GET system/backup/position).
#pragma once

#include "messages/backup_position.hpp"
#include "tools/client/session.hpp"

#include <string>

namespace holdfast::cli {

using source_position = msg::backup_position;

/// Repeating the request will not help.
struct credentials_refused : failure {
  using failure::failure;
};

/// As session::call_any(), but throws credentials_refused with the likely cause.
[[nodiscard]] reply call_for_backup(session& server, request what);

/// Throws failure if the server cannot confirm its position, unless `allow_stale` is set.
[[nodiscard]] source_position ask_position(session& server, bool allow_stale);

} // namespace holdfast::cli
