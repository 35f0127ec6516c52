#include "tools/holdfast/support/support_archive.hpp"

#include "tools/client/documents/document.hpp"
#include "util/unique_fd.hpp"

#ifdef HOLDFAST_HAS_LIBARCHIVE
#include <archive.h>
#include <archive_entry.h>
#endif
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <memory>
#include <string_view>
#include <system_error>

namespace holdfast::cli {

namespace {

/// What went wrong; empty: nothing did.
#ifdef HOLDFAST_HAS_LIBARCHIVE
std::string pack_support_parts(int file, const support_parts& parts) {
  const std::unique_ptr<archive, decltype(&archive_write_free)> packed(archive_write_new(),
                                                                       archive_write_free);
  const auto trouble = [&packed] { return std::generic_category().message(archive_errno(packed.get())); };
  archive_write_add_filter_gzip(packed.get());
  archive_write_set_format_pax_restricted(packed.get());
  if (archive_write_open_fd(packed.get(), file) != ARCHIVE_OK)
    return trouble();
  for (const auto& part : parts) {
    const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(),
                                                                              archive_entry_free);
    archive_entry_set_pathname(entry.get(), ("holdfast-support/" + part.name).c_str());
    archive_entry_set_size(entry.get(), static_cast<la_int64_t>(part.text.size()));
    archive_entry_set_mode(entry.get(), AE_IFREG | S_IRUSR | S_IWUSR);
    archive_entry_set_mtime(entry.get(), std::time(nullptr), 0);
    if (archive_write_header(packed.get(), entry.get()) != ARCHIVE_OK ||
        archive_write_data(packed.get(), part.text.data(), part.text.size()) < 0)
      return trouble();
  }
  return archive_write_close(packed.get()) == ARCHIVE_OK ? "" : trouble();
}
#else
std::string pack_support_parts(int, const support_parts&) {
  return "this program was built without libarchive";
}
#endif

} // namespace

void fit_support_parts(support_parts& parts, std::size_t most) {
  constexpr std::string_view note = "[the beginning was cut off]\n";
  std::vector<std::string*> texts;
  for (auto& part : parts)
    texts.push_back(&part.text);
  std::ranges::sort(texts, {}, &std::string::size);
  for (std::size_t left = texts.size(); auto* content : texts) {
    const auto share = most / left--; // what a short text does not need goes to the longer ones
    if (content->size() > share)
      content->replace(0, content->size() - share + std::min(share, note.size()), note.substr(0, share));
    most -= content->size();
  }
}

void write_support_archive(const std::string& path, const support_parts& parts) {
  const net::unique_fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!file.valid())
    throw failure{path + " cannot be created (" + std::generic_category().message(errno) +
                  "): name another file"};
  if (const auto trouble = pack_support_parts(file.get(), parts); !trouble.empty()) {
    ::unlink(path.c_str());
    throw failure{path + " cannot be written: " + trouble};
  }
}

} // namespace holdfast::cli
