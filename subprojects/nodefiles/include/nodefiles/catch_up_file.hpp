// raft/catching-up: exists from a member's join until it has a vote and the files, so that a restart in between does not make it
// ready. Blocking.
#pragma once

#include "nodefiles/state_file.hpp"

namespace holdfast::cluster {

inline constexpr const char* catch_up_file_name = "catching-up";

/// True also if the file exists and cannot be read.
[[nodiscard]] inline bool is_marked_catching_up(wal::file_system& files, const std::string& base_root) {
  io_error error;
  return read_state_file(files, base_root + "/raft/" + catch_up_file_name, 64, error) || !error.empty();
}

/// A removal that a power cut undoes is repeated at the next start, so it is not synced.
[[nodiscard]] inline io_error mark_catching_up(wal::file_system& files, const std::string& base_root,
                                               bool marked) {
  const auto directory = base_root + "/raft";
  return marked ? write_atomically(files, directory, catch_up_file_name, "\n")
                : remove_state_file(files, directory + "/" + catch_up_file_name);
}

} // namespace holdfast::cluster
