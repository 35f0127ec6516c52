// Sends a file to the cluster. A long one is a resumable upload (draft-ietf-httpbis-resumable-upload): when the
// member that takes it dies, the upload goes on at another one from the last byte that arrived there.
#pragma once

#include "tools/client/session.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::cli {

/// Version of the draft that is spoken. The server ignores another one.
inline constexpr const char* upload_interop_version = "8";

struct upload_order {
  std::string file; ///< "-": standard input, which cannot be resumed
  std::string path; ///< below /api/v3/
  std::string content_type = "application/octet-stream";
  /// Files longer than this are resumable uploads.
  std::uint64_t whole_bytes = std::uint64_t{8} << 20;
  bool resumable = true; ///< the server may keep what arrived
  bool explode = false;  ///< the archive is unpacked next to where it is stored
  /// Gets the bytes sent so far, in place of a progress bar for this file.
  std::function<void(std::uint64_t)> progress{};
};

/// Returns the server's answer; null when it has no body. The stored digest is compared with that of the bytes that
/// were read. A file that changes meanwhile is not stored (source_file). Throws failure.
[[nodiscard]] document upload_file(session& to, const upload_order& what);

} // namespace holdfast::cli
