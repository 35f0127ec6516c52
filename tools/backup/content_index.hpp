// Which file content a run needs, and for which indexes. Blocking; changes nothing.
#pragma once

#include "tools/backup/log_replay.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace holdfast::cli {

struct content_use {
  msg::blob what;
  std::string name;               ///< one of its names, such as "isos/a.iso"
  std::vector<backup_gap> ranges; ///< indexes at which it has a name, inclusive and ascending
  std::size_t names = 0;          ///< at the end of the run
  bool in_log = false;            ///< the run holds its bytes
};

struct run_content {
  replayed_log log;
  std::map<msg::blob_id, content_use> uses; ///< from run.first to run.last, or to the corruption
  std::map<std::uint64_t, std::uint64_t>
      times; ///< log time in ms at each index where a range begins or has just ended
};

/// Receives the bytes of a small file that the log holds. They have not been checked against the digest.
using body_handler = std::function<void(const msg::blob& what, std::string_view bytes)>;

[[nodiscard]] run_content scan_content(const std::string& folder, const backup_run& run,
                                       const body_handler& on_body = {}, replay_watch watch = {});

/// All content of a state, with its names.
[[nodiscard]] std::map<msg::blob, std::vector<std::string>> named_content(const msg::object_view& state);

/// The bytes in an object of `_bodies`.
[[nodiscard]] std::optional<std::string> decode_body(std::string_view json);

} // namespace holdfast::cli
