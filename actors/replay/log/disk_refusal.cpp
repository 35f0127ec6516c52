#include "actors/replay/log/disk_refusal.hpp"

namespace holdfast::replay {

disk_refusal damaged(std::string what, std::string advice) {
  return {{msg::exit_code::state_damaged, std::move(what), std::move(advice)}, false};
}

disk_refusal lost(std::string what, std::string advice) {
  return {{msg::exit_code::state_damaged, std::move(what), std::move(advice)}, true};
}

disk_refusal io_failed(const wal::error& error) {
  if (error.kind == wal::error_kind::corrupt)
    return lost(error.what);
  const bool full = error.kind == wal::error_kind::no_space;
  return {{full ? msg::exit_code::disk_full : msg::exit_code::log_io, error.what,
           full ? "free disk space on the file system of the base root and start again"
                : "check the disk and the kernel log; what was acknowledged is on disk, start again"},
          false};
}

} // namespace holdfast::replay
