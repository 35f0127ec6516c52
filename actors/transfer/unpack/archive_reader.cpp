#include "actors/transfer/unpack/archive_reader.hpp"

#include "actors/transfer/unpack/archive_rules.hpp"

#ifdef HOLDFAST_HAS_LIBARCHIVE

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <clocale>
#include <memory>
#include <set>
#include <vector>

namespace holdfast::transfer {

namespace {

using entry_kind = archive_entry::kind;

constexpr std::size_t input_piece = std::size_t{128} << 10;

struct archive_input {
  int fd = -1;
  std::vector<char> buffer = std::vector<char>(input_piece);
};

la_ssize_t read_input(::archive* reader, void* data, const void** out) {
  auto& in = *static_cast<archive_input*>(data);
  *out = in.buffer.data();
  for (;;) {
    const auto count = ::read(in.fd, in.buffer.data(), in.buffer.size());
    if (count >= 0)
      return count;
    if (errno != EINTR) {
      archive_set_error(reader, errno, "the archive cannot be read");
      return ARCHIVE_FATAL;
    }
  }
}

la_int64_t skip_input(::archive*, void* data, la_int64_t count) {
  const auto fd = static_cast<archive_input*>(data)->fd;
  const auto before = ::lseek(fd, 0, SEEK_CUR);
  const auto after = before < 0 ? before : ::lseek(fd, count, SEEK_CUR);
  return after < 0 ? 0 : after - before; // 0: it reads on instead
}

la_int64_t seek_input(::archive*, void* data, la_int64_t offset, int whence) {
  const auto at = ::lseek(static_cast<archive_input*>(data)->fd, offset, whence);
  return at < 0 ? ARCHIVE_FATAL : at;
}

/// Writes to the parent. False: it is gone.
class entry_writer {
public:
  explicit entry_writer(int fd) : fd_(fd) {}

  bool entry(entry_kind what, std::string path = {}, std::string target = {}, std::uint64_t size = 0) {
    return bytes(encode_entry({what, std::move(path), std::move(target), size}));
  }
  bool bytes(std::string_view text) {
    while (!text.empty()) {
      const auto count = ::write(fd_, text.data(), text.size());
      if (count < 0 && errno != EINTR)
        return false;
      text.remove_prefix(count < 0 ? 0 : static_cast<std::size_t>(count));
    }
    return true;
  }

private:
  int fd_;
};

std::string archive_reason(::archive* reader) {
  const char* text = archive_error_string(reader);
  return text != nullptr ? text : "its format is not known";
}

bool give_data(::archive* reader, entry_writer& to, std::vector<char>& buffer, std::string& failed) {
  for (;;) {
    const auto count = archive_read_data(reader, buffer.data(), buffer.size());
    if (count == 0)
      return true;
    if (count == ARCHIVE_RETRY)
      continue;
    if (count < 0) {
      failed = archive_reason(reader);
      return false;
    }
    const auto size = static_cast<std::size_t>(count);
    if (!to.entry(entry_kind::data, {}, {}, size) || !to.bytes({buffer.data(), size}))
      return false;
  }
}

/// The library composes letters with their accents (NFC), so two names of an archive can become one. The later file would
/// replace the other in silence.
bool is_name_taken(::archive_entry* entry, std::set<std::string>& beyond_ascii) {
  const char* name = archive_entry_pathname(entry);
  const std::string_view path = name == nullptr ? "" : name;
  const bool ascii =
      std::ranges::all_of(path, [](char one) { return static_cast<unsigned char>(one) < 0x80; });
  return !ascii && archive_entry_filetype(entry) != AE_IFDIR && !beyond_ascii.emplace(path).second;
}

/// One entry with its data. False: nothing more can be given out.
bool give_entry(::archive* reader, ::archive_entry* entry, entry_writer& to, std::vector<char>& buffer,
                std::string& failed) {
  const char* name = archive_entry_pathname(entry);
  if (name == nullptr)
    name = archive_entry_pathname_utf8(entry);
  if (name == nullptr) {
    failed = "it has a name that cannot be read";
    return false;
  }
  std::string path(name);
  const char* hard = archive_entry_hardlink(entry);
  if (hard != nullptr && archive_entry_size(entry) == 0)
    return to.entry(entry_kind::link, std::move(path), entry_key(hard).value_or(""));
  const auto type = archive_entry_filetype(entry);
  if (type == AE_IFDIR) {
    if (!path.ends_with('/'))
      path += '/';
    return to.entry(entry_kind::directory, std::move(path));
  }
  if (type == AE_IFLNK) {
    const char* target = archive_entry_symlink(entry);
    const auto means = target == nullptr ? std::nullopt : symlink_key(entry_key(path).value_or(""), target);
    return !means || to.entry(entry_kind::link, std::move(path), *means);
  }
  if (type != AE_IFREG && hard == nullptr)
    return true; // devices and pipes
  return to.entry(entry_kind::file, std::move(path)) && give_data(reader, to, buffer, failed);
}

} // namespace

bool can_read_archives() {
  return true;
}

int read_archive(int from, int to, const std::function<void()>& shut) {
  std::setlocale(LC_CTYPE, "C.UTF-8"); // names in images are converted to it
  const std::unique_ptr<::archive, int (*)(::archive*)> owner(archive_read_new(), archive_read_free);
  auto* reader = owner.get();
  archive_input in{.fd = from};
  entry_writer out(to);
  std::vector<char> buffer(most_entry_data);
  // Those alone that are read inside this process: others would start a program.
  archive_read_support_filter_gzip(reader);
  archive_read_support_filter_bzip2(reader);
  archive_read_support_filter_xz(reader);
  archive_read_support_filter_lzma(reader);
  archive_read_support_filter_zstd(reader);
  archive_read_support_format_tar(reader);
  archive_read_support_format_zip(reader);
  archive_read_support_format_iso9660(reader);
  archive_read_set_read_callback(reader, read_input);
  archive_read_set_skip_callback(reader, skip_input);
  archive_read_set_seek_callback(reader, seek_input);
  archive_read_set_callback_data(reader, &in);
  shut();
  std::string failed;
  std::set<std::string> beyond_ascii;
  int status = archive_read_open1(reader);
  while (status >= ARCHIVE_WARN) { // below it nothing more can be read
    ::archive_entry* entry = nullptr;
    status = archive_read_next_header(reader, &entry);
    if (status == ARCHIVE_EOF)
      return out.entry(entry_kind::end) ? 0 : 1;
    const bool there = status == ARCHIVE_OK || status == ARCHIVE_WARN;
    if (there && is_name_taken(entry, beyond_ascii)) {
      failed = "two of its files have the same name, or names that differ only in Unicode normalization";
      break;
    }
    if (there && !give_entry(reader, entry, out, buffer, failed))
      break;
  }
  out.entry(entry_kind::failure, {}, failed.empty() ? archive_reason(reader) : failed);
  return 1;
}

} // namespace holdfast::transfer

#else

namespace holdfast::transfer {

bool can_read_archives() {
  return false;
}

int read_archive(int, int, const std::function<void()>&) {
  return 1;
}

} // namespace holdfast::transfer

#endif
