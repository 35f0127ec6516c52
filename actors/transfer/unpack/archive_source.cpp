#ifdef HOLDFAST_HAS_LIBARCHIVE

#include "actors/transfer/unpack/archive_source.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <stdexcept>
#include <system_error>

namespace holdfast::transfer {

constexpr std::size_t source_buffer_bytes = std::size_t{128} << 10;

std::string archive_reason(::archive* reader) {
  const char* text = archive_error_string(reader);
  return text != nullptr ? text : "it is corrupt, or its format is not known";
}

template <archive_source::read_function Read>
la_ssize_t archive_source::read_callback(::archive* reader, void* self, const void** out) {
  auto& source = *static_cast<archive_source*>(self);
  try {
    const auto bytes = (source.*Read)();
    *out = bytes.data();
    return std::ssize(bytes);
  } catch (const std::exception& error) {
    source.error_ = error.what();
    archive_set_error(reader, EIO, "%s", error.what());
    return ARCHIVE_FATAL;
  }
}

la_int64_t archive_source::seek_callback(::archive*, void* self, la_int64_t offset, int whence) {
  auto& source = *static_cast<archive_source*>(self);
  const auto position = ::lseek(source.fd_, offset, whence);
  if (position < 0)
    return ARCHIVE_FATAL;
  return source.position_ = position;
}

archive_source::archive_source(int fd)
    : fd_(fd), stored_(source_buffer_bytes), decompressed_(source_buffer_bytes) {
  gzip_ = read_stored().starts_with("\x1f\x8b");
  ::lseek(fd_, 0, SEEK_SET);
  if (gzip_) {
    constexpr int with_gzip_header = 16;
    if (inflateInit2(&zlib_, MAX_WBITS + with_gzip_header) != Z_OK)
      throw std::bad_alloc();
    return;
  }
  filter_.reset(archive_read_new());
  auto* filter = filter_.get();
  // Other filters would start a program.
  archive_read_support_filter_bzip2(filter);
  archive_read_support_filter_xz(filter);
  archive_read_support_filter_lzma(filter);
  archive_read_support_filter_zstd(filter);
  archive_read_support_format_raw(filter);
  ::archive_entry* entry = nullptr;
  if (archive_read_open(filter, this, nullptr, read_callback<&archive_source::read_stored>, nullptr) !=
          ARCHIVE_OK ||
      archive_read_next_header(filter, &entry) != ARCHIVE_OK)
    throw std::runtime_error(archive_reason(filter));
  if (archive_filter_code(filter, 0) == ARCHIVE_FILTER_NONE) {
    filter_.reset();
    ::lseek(fd_, 0, SEEK_SET);
  }
}

archive_source::~archive_source() {
  if (gzip_)
    inflateEnd(&zlib_);
}

void archive_source::open(::archive* reader) {
  if (seekable())
    archive_read_set_seek_callback(reader, seek_callback);
  if (archive_read_open(reader, this, nullptr, read_callback<&archive_source::read>, nullptr) != ARCHIVE_OK)
    throw std::runtime_error(error_.empty() ? archive_reason(reader) : error_);
}

std::int64_t archive_source::drain() {
  while (!read().empty()) {
  }
  return data_end_;
}

std::string_view archive_source::read() {
  if (!error_.empty())
    throw std::runtime_error(error_);
  const auto bytes = gzip_ ? read_gzip() : filter_ ? read_filtered() : read_stored();
  if (const auto last = bytes.find_last_not_of('\0'); last != std::string_view::npos)
    data_end_ = std::max(data_end_, position_ + static_cast<std::int64_t>(last) + 1);
  constexpr std::size_t magic_end = 262;
  start_ += bytes.substr(0, magic_end - start_.size());
  position_ += std::ssize(bytes);
  return bytes;
}

std::string_view archive_source::read_stored() {
  for (;;) {
    const auto count = ::read(fd_, stored_.data(), stored_.size());
    if (count >= 0)
      return {stored_.data(), static_cast<std::size_t>(count)};
    if (errno != EINTR)
      throw std::system_error(errno, std::generic_category());
  }
}

std::string_view archive_source::read_filtered() {
  const auto count = archive_read_data(filter_.get(), decompressed_.data(), decompressed_.size());
  if (count < 0)
    throw std::runtime_error(archive_reason(filter_.get()));
  return {decompressed_.data(), static_cast<std::size_t>(count)};
}

std::string_view archive_source::read_gzip() {
  zlib_.next_out = reinterpret_cast<Bytef*>(decompressed_.data());
  zlib_.avail_out = source_buffer_bytes;
  while (zlib_.avail_out == source_buffer_bytes) {
    if (zlib_.avail_in == 0) {
      zlib_.avail_in = static_cast<uInt>(read_stored().size());
      zlib_.next_in = reinterpret_cast<Bytef*>(stored_.data());
    }
    if (between_members_ && zlib_.avail_in == 0)
      break;
    if (between_members_ && *zlib_.next_in == 0) { // tar pads compressed output to its block size
      ++zlib_.next_in;
      --zlib_.avail_in;
      continue;
    }
    const int status = inflate(&zlib_, Z_NO_FLUSH);
    between_members_ = status == Z_STREAM_END;
    if (between_members_)
      inflateReset(&zlib_);
    else if (status != Z_OK)
      throw std::runtime_error(std::string("the gzip data is corrupt: ") +
                               (zlib_.msg ? zlib_.msg : "it is truncated"));
  }
  return {decompressed_.data(), source_buffer_bytes - zlib_.avail_out};
}

} // namespace holdfast::transfer

#endif
