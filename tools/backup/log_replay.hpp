// Replays a run of a backup folder without a daemon: its base, then entry by entry, through the same store as a member.
// Changes nothing in the folder. Blocking. Requirements: B-11.
#pragma once

#include "store/file_path.hpp"
#include "store/object_store.hpp"
#include "tools/backup/backup_folder.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace holdfast::cli {

struct replayed_log {
  std::string error; ///< corruption before the target; `state` is then the last readable one, or null
  replay::snapshot_ptr state;
  std::uint64_t first = 0; ///< index of the base
  std::uint64_t first_time_ms = 0;
  std::uint64_t index = 0; ///< where `state` stands
  std::uint64_t term = 0;  ///< of that entry
  std::uint64_t time_ms = 0;
  bool at_time = false; ///< the next entry is later than the target's time
  std::uint64_t next_time_ms = 0; ///< of that entry
  /// The last entry that is not later than the target's time but follows one that is: the server's clock jumped. 0: none.
  std::uint64_t out_of_order = 0;
  bool has_clear_key = false; ///< a private key was among the secrets unencrypted, as on a restored or dissolved node
};

/// What a caller wants to hear while a log is replayed. Any may be null.
struct replay_watch {
  /// A state hash that the log recorded, against the one that was found here. Not told of states before the base.
  std::function<void(std::uint64_t index, bool equal)> hash;
  /// The state after each entry, from the base on.
  std::function<void(std::uint64_t index, const msg::state_digest& digest)> state;
  /// Content that an object names, when it is written and for all objects of the base. Maybe more than once.
  std::function<void(const msg::blob& content)> content;
  /// An object that may name content was changed, or is in the base. `before` and `after` are JSON; empty: it does not exist.
  std::function<void(const replay::store_state& state, std::string_view prefix, std::string_view key,
                     std::string_view before, std::string_view after)>
      name;
};

/// Up to the target, or to the end of the run where that comes first. Before the base there is nothing: then the state is that
/// of the base, and its index or its time is past the target.
[[nodiscard]] replayed_log replay_run(const std::string& wal_directory, const restore_target& to,
                                      const replay_watch& watch = {});

/// The run that has the target, replayed up to it. Throws failure: damage, or a target that the folder does not have, with the
/// nearest moments that it has.
[[nodiscard]] replayed_log replay_to(const std::string& folder, const backup_record& record,
                                     const restore_target& to);

/// Whether a backup needs the content that this object names. The server makes unpacked files again from their ISO.
[[nodiscard]] constexpr bool names_needed_content(std::string_view prefix, std::string_view key) {
  return msg::may_name_blobs(prefix, key) && !msg::is_unpacked_name(prefix, key);
}

} // namespace holdfast::cli
