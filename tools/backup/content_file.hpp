// Reads and writes files that are named by their SHA-256, in constant memory. Blocking.
#pragma once

#include "tools/backup/backup_folder.hpp"
#include "tools/client/documents/running_digest.hpp"
#include "util/unique_fd.hpp"

#include <functional>
#include <string>

namespace holdfast::cli {

/// Writes to `path` + `suffix` and removes that file unless commit() succeeds. Throws folder_failure when the disk fails.
class content_writer {
public:
  explicit content_writer(std::string path, const char* suffix = ".part");
  ~content_writer();
  content_writer(const content_writer&) = delete;
  content_writer& operator=(const content_writer&) = delete;

  void write(std::string_view bytes);
  /// Gives the file its name if the digest matches. Without `sync` the caller must sync the file system.
  [[nodiscard]] bool commit(const msg::blob_id& id, bool sync = true);

private:
  void check(bool succeeded) const;

  std::string path_;
  std::string temporary_;
  net::unique_fd file_;
  running_digest digest_;
};

using piece_handler = std::function<void(std::string_view)>;

/// False if the file cannot be read to its end.
[[nodiscard]] bool read_pieces(const std::string& path, const piece_handler& take);
/// `on_piece` may be null.
[[nodiscard]] bool has_digest(const std::string& path, const msg::blob_id& id,
                              const piece_handler& on_piece = {});

/// Whether the server was found to have deleted this content.
[[nodiscard]] bool is_gone(const std::string& folder, const msg::blob_id& id);
void mark_gone(const std::string& folder, const msg::blob_id& id);
/// Creates an empty file or renews its mtime. Throws folder_failure.
void touch_marker(const std::string& path);

} // namespace holdfast::cli
