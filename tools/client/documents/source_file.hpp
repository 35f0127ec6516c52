// A local file whose content is to be stored in the cluster. It detects writers, so that a partial or mixed version is never
// stored. Pipes, devices and standard input are streams: they are read once, to their end, without checks. Blocking.
#pragma once

#include "tools/client/documents/document.hpp"
#include "util/unique_fd.hpp"

#include <sys/stat.h>

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::cli {

struct source_changed : failure {
  explicit source_changed(const std::string& cause, const std::string& alternative = {})
      : failure{cause + "; it was not stored. Repeat the command when the file is complete" + alternative},
        cause_length{cause.size()} {}
  std::size_t cause_length; ///< of the part of what() before the outcome
};

struct source_too_large : failure {
  using failure::failure;
};

/// --allow-open-files, for all files that this process reads. Call it before other threads start.
void allow_open_files(bool allowed);

class source_file {
public:
  /// `-` is standard input. Waits up to 2 s if the file may have a writer. `warn` may be empty. Throws source_changed, or
  /// failure if the file cannot be read.
  source_file(std::string name, const warning_sink& warn);

  /// When it was opened; nothing for a stream.
  [[nodiscard]] std::optional<std::uint64_t> size() const;

  /// Fewer than `count` bytes only at the end. A stream ignores `offset`. Throws source_changed if the size or the
  /// modification time has changed, or if the name now refers to another file.
  [[nodiscard]] std::string read(std::uint64_t offset, std::size_t count);

  /// Call it after the last byte was read, with the SHA-256 of all bytes. Reads the file again where the modification time
  /// proves nothing: a writer can set it back, or write through a memory mapping. Throws source_changed.
  void confirm(const std::string& sha256);

private:
  void require_no_writer(const warning_sink& warn);
  void require_unchanged() const;
  [[nodiscard]] struct stat status() const;

  std::string name_;
  net::unique_fd file_;
  struct stat opened_ {};
  bool is_stream_ = true;
  bool has_writer_ = false; ///< one that require_no_writer() accepted; confirm() clears it
};

/// All bytes of a file or stream. Throws source_too_large as soon as there are more than `limit`, and what source_file throws.
[[nodiscard]] std::string read_source_file(const std::string& name, std::size_t limit,
                                           const warning_sink& warn = {});

} // namespace holdfast::cli
