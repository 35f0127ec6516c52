// Uploads and deletes whole folders. `prefix` is "files" or "isos". Both throw failure.
#pragma once

#include "tools/client/session.hpp"

namespace holdfast::cli {

struct folder_upload {
  std::string source; ///< a local directory; symbolic links in it are followed
  std::string prefix;
  std::optional<std::string> destination; ///< "/" is the top; by default the name of the source
  bool delete_extra = false;              ///< afterwards, deletes what the source does not have
};

/// Sends the files whose SHA-256 differs, and returns the counts. The source is checked before anything is sent.
[[nodiscard]] document upload_folder(session& server, const folder_upload& what);

void delete_recursively(session& server, const std::string& prefix, const std::string& path);

} // namespace holdfast::cli
