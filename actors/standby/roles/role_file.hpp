// raft/standby.json: this node's role and epoch. Written whole: a temporary file, synced, renamed, the directory synced.
// Blocking. The daemon reads it before any actor lives.
#pragma once

#include "store/standby_records.hpp"

#include <wal/file_system.hpp>

#include <optional>
#include <string>

namespace holdfast::standby {

struct loaded_role {
  std::optional<msg::role_record> record; ///< nothing: there is no file
  std::string error;                      ///< it is there and cannot be read
};
[[nodiscard]] loaded_role load_role(wal::file_system& fs, const std::string& raft_directory);
/// An empty string, or what failed.
[[nodiscard]] std::string store_role(wal::file_system& fs, const std::string& raft_directory,
                                     const msg::role_record& record);

} // namespace holdfast::standby
