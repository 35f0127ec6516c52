// Fetches a file from the cluster. When the member that sends it dies, the rest comes from another one.
#pragma once

#include "tools/client/session.hpp"

#include <iosfwd>
#include <string>

namespace holdfast::cli {

/// Writes `path` (below /api/v3/) to the file `to`, through a temporary name beside it: a transfer that fails leaves the
/// old file. The bytes are compared with the digest that the server tells. Throws failure.
void download_file(session& from, const std::string& path, const std::string& to);

/// The same to a stream. A file that changes while it is read is an error there.
void download_file(session& from, const std::string& path, std::ostream& to);

/// A device or a pipe. It must be written in place, because renaming a file onto it would replace it.
[[nodiscard]] bool is_special_file(const std::string& path);

} // namespace holdfast::cli
