// What makes the tree of files show the names of the store. The tree is a picture: it is never read to learn what is
// true, and what stands in it without a name is left alone, unless it is in a name's way. Pure.
// Requirements: PRE-18.
#pragma once

#include "actors/transfer/blobs/file_disk.hpp"
#include "store/file_records.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::transfer {

/// One path that the tree is to show, below the file root: "files/a/b". Directories have no content.
struct wanted_path {
  std::string path;
  std::optional<msg::blob_id> content;
  std::uint64_t inode = 0; ///< of the content here; 0: it is missing, so the path must not show anything old
  std::int64_t mtime_ns = 0;
  std::uint64_t size = 0;
  bool unlinked = false; ///< its content has no link in the tree yet
};
struct present_path {
  std::string path;
  disk_entry entry;
  bool ours = false; ///< a link to something of ours, or a directory
  std::optional<msg::blob_id> copy_of{}; ///< see tree_copies.hpp
  bool wrong_time = false;               ///< it has the content of its name, but not the mtime
};

struct tree_step {
  enum class kind : std::uint8_t {
    make_directory,
    link,             ///< over what is there
    unlink,           ///< ours, and without a name now
    remove_directory, ///< ours and empty
    set_aside,        ///< a stranger in the way of a name
  };
  kind what = kind::link;
  std::string path;
  msg::blob_id content{}; ///< of a link
  std::int64_t mtime_ns = 0; ///< of a link; 0: any
  std::uint64_t size = 0;
  bool first_link = false; ///< no other name can be affected by the time of this one
  bool operator==(const tree_step&) const = default;
};

struct tree_picture {
  std::vector<tree_step> steps; ///< to be done in this order
  std::vector<std::string> strangers;
};
/// Both sorted by path. O(n).
[[nodiscard]] tree_picture plan_tree(const std::vector<wanted_path>& wanted,
                                     const std::vector<present_path>& present);

} // namespace holdfast::transfer
