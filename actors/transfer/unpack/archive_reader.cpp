#include "actors/transfer/unpack/archive_reader.hpp"

#include "actors/transfer/unpack/archive_rules.hpp"

#ifdef HOLDFAST_HAS_LIBARCHIVE

#include "actors/transfer/unpack/archive_source.hpp"
#include "util/unicode.hpp"
#include "util/utf8.hpp"

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <clocale>
#include <map>
#include <memory>
#include <stdexcept>
#include <vector>

namespace holdfast::transfer {

namespace {

using entry_kind = archive_entry::kind;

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

bool has_format(::archive* reader, int format) {
  return (archive_format(reader) & ARCHIVE_FORMAT_BASE_MASK) == format;
}

/// The encoding of zip names that are not marked as UTF-8. The sandbox cannot load iconv's modules.
std::string from_cp437(std::string_view name) {
  constexpr std::u32string_view upper_half =
      U"ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐"
      U"└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00a0";
  std::string out;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c == '\\' ? '/' : c);
    out += util::encode_utf8(byte < 0x80 ? byte : upper_half[byte - 0x80U]);
  }
  return out;
}

/// Passes the entries of an open archive to the parent. Throws std::runtime_error unless all of them are intact.
class entry_copier {
public:
  entry_copier(::archive* reader, entry_writer& out) : reader_(reader), out_(out) {}

  /// False at the end of the archive.
  bool copy_next() {
    const int status = archive_read_next_header(reader_, &entry_);
    if (status == ARCHIVE_EOF)
      return false;
    // Names are validated later. Any other warning means that libarchive skipped something.
    const bool about_encoding =
        status == ARCHIVE_WARN && archive_reason(reader_).find("be converted") != std::string::npos;
    if (status != ARCHIVE_OK && !about_encoding)
      throw std::runtime_error(archive_reason(reader_));
    copy_entry();
    return true;
  }

private:
  void send(entry_kind what, const std::string& path, const std::string& target = {},
            std::string_view data = {}) {
    if (!out_.entry(what, util::to_nfc(path), util::to_nfc(target), data.size()) || !out_.bytes(data))
      throw std::runtime_error("the daemon stopped reading");
  }

  /// In UTF-8, without repeated slashes and "." components.
  [[nodiscard]] std::string clean_name(const char* stored) const {
    if (stored == nullptr)
      throw std::runtime_error("it has a name that cannot be read");
    const bool legacy = has_format(reader_, ARCHIVE_FORMAT_ZIP) && !msg::valid_utf8(stored);
    std::string out;
    for (const char c : legacy ? from_cp437(stored) : std::string(stored)) {
      if (c == '/' && out.ends_with("/."))
        out.pop_back();
      if (c != '/' || !out.ends_with('/'))
        out += c;
    }
    return out.size() > 2 && out.starts_with("./") ? out.substr(2) : out;
  }

  /// A repeated name replaces the earlier entry. Two spellings of a name are two files, of which one would be lost.
  void check_spelling(const std::string& path) {
    if (std::ranges::all_of(path, [](char c) { return static_cast<unsigned char>(c) < 0x80; }))
      return;
    const auto [known, added] = spellings_.emplace(util::to_nfc(path), path);
    // libarchive has already normalized the names of other formats, so there a repeat may be another spelling.
    if (!added && (known->second != path || !has_format(reader_, ARCHIVE_FORMAT_TAR)))
      throw std::runtime_error(
          "two of its files have the same name, or names that differ only in Unicode normalization: " + path);
  }

  void copy_entry() {
    const char* name = archive_entry_pathname(entry_);
    const auto path = clean_name(name ? name : archive_entry_pathname_utf8(entry_));
    const auto type = archive_entry_filetype(entry_);
    if (has_format(reader_, ARCHIVE_FORMAT_ISO9660) && !msg::valid_utf8(path))
      return send(entry_kind::skipped, util::escape_controls(path), "its name is not UTF-8");
    if (type == AE_IFDIR)
      return send(entry_kind::directory, path.ends_with('/') ? path : path + '/');
    if (path.ends_with("Icon\r"))
      return send(entry_kind::skipped, path.substr(0, path.size() - 1) + "\\r", "it is a macOS folder icon");
    check_spelling(path);
    const char* hard = archive_entry_hardlink(entry_);
    if (hard != nullptr && archive_entry_size(entry_) == 0)
      return send(entry_kind::hard_link, path, clean_name(hard));
    if (type == AE_IFLNK)
      return copy_symlink(path, clean_name(archive_entry_symlink(entry_)));
    if (type != AE_IFREG && hard == nullptr)
      return send(entry_kind::skipped, path, "it is a device, pipe or socket");
    send(entry_kind::file, path);
    copy_data(path);
  }

  void copy_symlink(const std::string& path, const std::string& target) {
    // The added name lets a link to the root pass, because other links may lead through it.
    if (symlink_key(path, target + "/x"))
      send(entry_kind::link, path, path.substr(0, path.rfind('/') + 1) + target);
    else
      send(entry_kind::skipped, path, "the link leads out of the archive");
  }

  void copy_data(const std::string& path) {
    la_int64_t copied = 0;
    const auto send_buffer = [&](la_int64_t count) {
      send(entry_kind::data, {}, {}, {buffer_.data(), static_cast<std::size_t>(count)});
      copied += count;
    };
    while (const auto count = archive_read_data(reader_, buffer_.data(), buffer_.size())) {
      if (count < 0)
        throw std::runtime_error(path + ": " + archive_reason(reader_));
      send_buffer(count);
    }
    const auto size = archive_entry_size_is_set(entry_) != 0 ? archive_entry_size(entry_) : copied;
    if (copied < size && archive_entry_sparse_count(entry_) > 0) { // libarchive omits a hole at the end
      std::ranges::fill(buffer_, '\0');
      while (copied < size)
        send_buffer(std::min<la_int64_t>(size - copied, most_entry_data));
    }
    if (copied != size)
      throw std::runtime_error(path + " has " + std::to_string(size) + " bytes, but " +
                               std::to_string(copied) + " could be read");
  }

  ::archive* reader_;
  ::archive_entry* entry_ = nullptr;
  entry_writer& out_;
  std::vector<char> buffer_ = std::vector<char>(most_entry_data);
  std::map<std::string, std::string> spellings_; ///< names beyond ASCII, by their NFC form
};

void copy_archive(int from, entry_writer& out) {
  archive_source source(from);
  const archive_handle owner(archive_read_new(), archive_read_free);
  auto* reader = owner.get();
  archive_read_support_format_tar(reader);
  archive_read_support_format_iso9660(reader);
  if (source.seekable()) // needs the central directory, and so notices a truncated file
    archive_read_support_format_zip_seekable(reader);
  else
    archive_read_support_format_zip_streamable(reader);
  source.open(reader);
  // libarchive keeps the spelling of a pax name only if it cannot convert the name to the locale's encoding.
  if (source.is_ustar())
    std::setlocale(LC_CTYPE, "C");
  entry_copier copier(reader, out);
  if (!copier.copy_next())
    throw std::runtime_error("it is empty, truncated or not an archive");
  while (copier.copy_next()) {
  }
  const auto consumed = archive_filter_bytes(reader, 0);
  const auto data_end = source.drain();
  if (!has_format(reader, ARCHIVE_FORMAT_TAR))
    return;
  if (consumed == archive_read_header_position(reader))
    throw std::runtime_error("it is truncated: the end marker is missing");
  if (data_end > consumed)
    throw std::runtime_error(
        "data follows its end marker: it is corrupt, or several archives were concatenated");
}

} // namespace

bool can_read_archives() {
  return true;
}

int read_archive(int from, int to, const std::function<void()>& shut) {
  std::setlocale(LC_CTYPE, "C.UTF-8"); // names in images are converted to it
  entry_writer out(to);
  shut();
  try {
    copy_archive(from, out);
    return out.entry(entry_kind::end) ? 0 : 1;
  } catch (const std::exception& error) {
    out.entry(entry_kind::failure, {}, error.what());
    return 1;
  }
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
