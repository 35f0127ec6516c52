// The archive that `holdfast support` writes: a tar file, gzipped, with all texts below the folder holdfast-support/.
// Requirements: C-23.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace holdfast::cli {

struct support_part {
  std::string name; ///< a relative path
  std::string text;
};
using support_parts = std::vector<support_part>;

/// Of all texts together, before they are compressed; the archive stays below 20 MiB with it.
inline constexpr std::size_t most_support_bytes = std::size_t{19} << 20U;

/// Cuts the longest texts until all fit into `most` bytes. Each keeps its end, where the newest lines are, and says that it was
/// cut. Pure.
void fit_support_parts(support_parts& parts, std::size_t most);

/// Makes the file, with mode 0600. Throws failure when it is there already or cannot be written, and leaves no part of one.
void write_support_archive(const std::string& path, const support_parts& parts);

} // namespace holdfast::cli
