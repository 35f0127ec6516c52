// Lists the keys of a prefix, or their changes since a cursor. Only replicated state is used, so a cursor survives a failover.
// Pure.
#pragma once

#include "objects/keys/key_value.hpp"

namespace holdfast::api {

/// Beyond this, old tombstones are removed, and a watcher gets all keys instead of the deletions.
inline constexpr std::size_t most_tombstones = 10'000;

struct key_query {
  std::string prefix;
  std::string after; ///< a cursor; empty: list everything
  std::string from;  ///< the Next of the previous page
  bool values = true;
  bool decode = false;  ///< include sealed values
  bool may_lag = false; ///< the view is not proven current
};

struct key_page {
  std::string body;
  bool unchanged = false; ///< since the cursor
  bool lagging = false;   ///< the view is older than the cursor
};

/// Throws api_error for a malformed cursor.
[[nodiscard]] key_page list_keys(const msg::object_view& view, const identity& who, const key_query& query);

} // namespace holdfast::api
