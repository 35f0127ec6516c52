// Opens the file root, at the start and after a failure.
#pragma once

#include "actors/transfer/blobs/blob_area.hpp"
#include "actors/transfer/root/mount_record.hpp"
#include "actors/transfer/root/root_monitor.hpp"

#include <memory>
#include <string>

namespace holdfast::transfer {

struct opened_root {
  std::unique_ptr<file_disk> disk;
  std::unique_ptr<blob_store> blobs; ///< refers to `disk`
};

/// What one attempt to open the root leaves for the next.
struct root_history {
  mount_record mounts;
  bool was_unmounted = false; ///< since it was last open
};

/// Writes nothing unless all recorded mounts are present. If the root cannot be used, the monitor has failed on return. Blocks.
[[nodiscard]] opened_root open_root(const std::string& path, root_history& history,
                                    const std::shared_ptr<root_monitor>& monitor, blob_area_options options);

/// Stands in for a failed root: it has no content and refuses every write. Never blocks.
[[nodiscard]] opened_root empty_root();

} // namespace holdfast::transfer
