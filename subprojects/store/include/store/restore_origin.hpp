// What `holdfast restore` made this data from. In the replicated store, where it outlives foundings and dissolutions:
//
//   _restore  origin  {Ids, PointMs, RestoredMs}
//
// Only the first snapshot of a restored node has a new one. Earlier releases replicate it and ignore it. Pure; any thread.
#pragma once

#include "store/object_view.hpp"
#include "util/json_fields.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

inline constexpr std::string_view restore_prefix = "_restore";
inline constexpr std::string_view restore_origin_key = "origin";

struct restore_origin {
  std::vector<std::string> ids{}; ///< of the logs and nodes that the data has passed through, newest first
  std::uint64_t point_ms = 0;     ///< log time of the restored state
  std::uint64_t restored_ms = 0;  ///< Unix time of the restore

  static void fields(auto& self, auto&& map) {
    map("Ids", self.ids, "PointMs", self.point_ms, "RestoredMs", self.restored_ms);
  }
};

/// Nothing if the data was never restored, or only for a trial.
[[nodiscard]] inline std::optional<restore_origin> read_restore_origin(const object_view& view) {
  const auto stored = view.get(restore_prefix, restore_origin_key);
  return stored ? json::decode<restore_origin>(stored->json) : std::nullopt;
}

} // namespace holdfast::msg
