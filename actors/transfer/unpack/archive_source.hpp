// The decompressed bytes of an archive. Runs in the sandboxed child. Errors are thrown as std::runtime_error.
//
// libarchive does not check gzip's CRC, and stops at the end of a tar, before the checksum of any other compression.
// Decompressing separately lets the reader verify the whole stream.
#pragma once

#include <archive.h>
#include <zlib.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::transfer {

using archive_handle = std::unique_ptr<::archive, int (*)(::archive*)>;

/// The last error or warning of libarchive.
[[nodiscard]] std::string archive_reason(::archive* reader);

class archive_source {
public:
  /// Detects the compression. `fd` is borrowed and seekable.
  explicit archive_source(int fd);
  ~archive_source();
  archive_source(const archive_source&) = delete;
  archive_source& operator=(const archive_source&) = delete;

  [[nodiscard]] bool seekable() const { return !gzip_ && !filter_; }

  /// Opens `reader` on these bytes. This object outlives it.
  void open(::archive* reader);

  /// After open(): whether the bytes begin with a POSIX or GNU tar header.
  [[nodiscard]] bool is_ustar() const { return start_.ends_with("ustar"); }

  /// Reads the rest, which verifies the checksums. Returns the offset after the last byte that is not zero.
  std::int64_t drain();

private:
  using read_function = std::string_view (archive_source::*)();
  template <read_function Read>
  static la_ssize_t read_callback(::archive* reader, void* self, const void** out);
  static la_int64_t seek_callback(::archive* reader, void* self, la_int64_t offset, int whence);

  // Each returns the next bytes, valid until the next call; empty at the end.
  std::string_view read();
  std::string_view read_stored();
  std::string_view read_gzip();
  std::string_view read_filtered();

  int fd_;
  std::vector<char> stored_;
  std::vector<char> decompressed_;
  archive_handle filter_{nullptr, archive_read_free};
  z_stream zlib_{};
  bool gzip_ = false;
  bool between_members_ = false; ///< a gzip file may be several streams in a row
  std::string start_;            ///< the first bytes, up to the end of a tar header's magic
  std::int64_t position_ = 0;
  std::int64_t data_end_ = 0;
  std::string error_; ///< the first one; libarchive may replace its text or try to read on
};

} // namespace holdfast::transfer
