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
      return "It is an image in UDF format without a complete ISO 9660 tree: mount it, pack its files with tar, and "
             "upload that archive";
    if (!is_descriptor(name))
      return {};
  }
}

std::optional<std::uint64_t> udf_file_count(std::string_view start) {
  // The logical volume integrity descriptor: ECMA-167 part 3 clause 10.10, and UDF clause 2.2.6.4.
  constexpr std::uint64_t integrity_tag = 9;
  constexpr std::size_t location_at = 12, partitions_at = 72, tables_at = 80, identifier_size = 32;
  for (auto sector = first_descriptor; (sector + 1) * image_sector <= start.size(); ++sector) {
    const auto number = [bytes = start.substr(sector * image_sector)](std::size_t at, std::size_t size) {
      std::uint64_t out = 0;
      while (size-- > 0)
        out = out << 8U | static_cast<unsigned char>(bytes[at + size]);
      return out;
    };
    const auto count_at = tables_at + 8 * number(partitions_at, 4) + identifier_size;
    if (number(0, 2) == integrity_tag && number(location_at, 4) == sector && count_at + 4 <= image_sector)
      return number(count_at, 4);
  }
  return std::nullopt;
}

bool is_complete_tree(const udf_tree& udf, std::uint64_t files, std::uint64_t bytes) {
  // Without a count, the files must fill the image, but for both sets of directories.
  constexpr std::uint64_t fixed_overhead = std::uint64_t{2} << 20;
  const bool fills_image = bytes + 3 * image_sector * files + fixed_overhead + udf.image_bytes / 16 >= udf.image_bytes;
  // A single file is usually the note that the image needs UDF.
  return udf.files ? files >= *udf.files && (files > 1 || fills_image) : fills_image;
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
         " bytes of the image were extracted, because files above 4 GiB are not supported: mount it, pack "
         "its files with tar, and upload that archive";
}

} // namespace holdfast::transfer
