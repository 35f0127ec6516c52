#include "actors/transfer/unpack/archive_rules.hpp"

#include "store/file_path.hpp"
#include "util/wire.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace holdfast::transfer {

namespace {

/// Longest path or reason on the pipe. Longer than any path that passes, so that the refusal can name it.
constexpr std::size_t longest_entry_text = 4096;

// Volume descriptors of ISO 9660 and UDF begin in sector 16; each has its name after one byte (ECMA-119 clause 8.1, ECMA-167 part 2 clause 9).
constexpr std::size_t image_sector = 2048;
constexpr std::size_t first_descriptor = 16;
constexpr std::size_t descriptor_name = 5;
constexpr std::string_view iso_name = "CD001";

std::string_view descriptor_at(std::string_view start, std::size_t sector) {
  const auto at = sector * image_sector + 1;
  return at + descriptor_name <= start.size() ? start.substr(at, descriptor_name) : std::string_view();
}

bool is_descriptor(std::string_view name) {
  constexpr std::array<std::string_view, 5> known = {iso_name, "BEA01", "TEA01", "BOOT2", "CDW02"};
  for (const auto one : known) {
    if (name == one)
      return true;
  }
  return false;
}

} // namespace

std::string encode_entry(const archive_entry& entry) {
  msg::byte_buffer out;
  msg::wire_writer to(out);
  to.u8(static_cast<std::uint8_t>(entry.what));
  to.text(std::string_view(entry.path).substr(0, longest_entry_text));
  to.text(std::string_view(entry.target).substr(0, longest_entry_text));
  to.varint(entry.size);
  return {reinterpret_cast<const char*>(out.data()), out.size()};
}

entry_read decode_entry(std::string_view input) {
  using kind = archive_entry::kind;
  msg::wire_reader from(msg::as_bytes(input));
  archive_entry entry;
  entry.what = static_cast<kind>(from.u8());
  entry.path = from.text(longest_entry_text);
  entry.target = from.text(longest_entry_text);
  entry.size = from.varint_up_to(most_entry_data);
  entry_read out;
  if (!from.ok()) {
    out.malformed = from.fault() != msg::wire_fault::short_input;
    return out;
  }
  if (entry.what < kind::file || entry.what > kind::failure ||
      (entry.size > 0) != (entry.what == kind::data)) {
    out.malformed = true;
    return out;
  }
  out.entry = std::move(entry);
  out.consumed = from.position();
  return out;
}

std::optional<std::string> entry_key(std::string_view path) {
  while (path.starts_with("./"))
    path.remove_prefix(2);
  if (path.empty() || path == ".")
    return std::string();
  const auto defect = path.ends_with('/') ? msg::directory_defect(path) : msg::path_defect(path);
  if (!defect.empty())
    return std::nullopt;
  return std::string(path);
}

std::optional<std::string> symlink_key(std::string_view link, std::string_view target) {
  if (target.starts_with('/'))
    return std::nullopt;
  std::vector<std::string_view> parts;
  const auto walk = [&parts](std::string_view path) {
    while (!path.empty()) {
      const auto part = path.substr(0, path.find('/'));
      path.remove_prefix(std::min(part.size() + 1, path.size()));
      if (part == "..") {
        if (parts.empty())
          return false;
        parts.pop_back();
      } else if (!part.empty() && part != ".") {
        parts.push_back(part);
      }
    }
    return true;
  };
  const auto folder = link.rfind('/');
  if (!walk(folder == std::string_view::npos ? std::string_view() : link.substr(0, folder)) ||
      !walk(target) || parts.empty())
    return std::nullopt;
  std::string out;
  for (const auto part : parts)
    out.append(out.empty() ? "" : "/").append(part);
  return out;
}

std::string image_defect(std::string_view start) {
  for (auto sector = first_descriptor;; ++sector) {
    const auto name = descriptor_at(start, sector);
    if (name == "NSR02" || name == "NSR03")
      return "It is an image in UDF format, which cannot be unpacked here: mount it and upload its directory";
    if (!is_descriptor(name))
      return {};
  }
}

bool is_iso_image(std::string_view start) {
  return descriptor_at(start, first_descriptor) == iso_name;
}

std::string size_defect(std::uint64_t image_bytes, std::uint64_t unpacked_bytes) {
  constexpr std::uint64_t first_cut = std::uint64_t{4} << 30; // no member of a smaller image can be cut
  constexpr std::uint64_t share = 64; // directories, gaps and boot images take some of it
  constexpr std::uint64_t spare = std::uint64_t{32} << 20;
  if (image_bytes <= first_cut || unpacked_bytes + image_bytes / share + spare >= image_bytes)
    return {};
  return "Only " + std::to_string(unpacked_bytes) + " of " + std::to_string(image_bytes) +
         " bytes of the image were extracted, because files above 4 GiB are not supported: mount it and "
         "upload its directory";
}

} // namespace holdfast::transfer
