// The cursor of a watch: a revision, and the history that it belongs to. A restore, `ha recover` and the failover of a pair
// can lose writes and use their revisions again, and a cursor from the lost part must not be resumed. Only replicated state
// is used, so all members agree. Pure.
#pragma once

#include "store/object_view.hpp"

namespace holdfast::api {

[[nodiscard]] std::string cursor_of(const msg::object_view& view);

struct cursor_position {
  std::optional<std::uint64_t> since; ///< nothing: the view cannot tell what changed after the cursor
  bool is_ahead = false;              ///< the view may only be lagging behind it
};

/// Throws api_error for a malformed cursor.
[[nodiscard]] cursor_position locate_cursor(const msg::object_view& view, std::string_view cursor);

} // namespace holdfast::api
