// What is taken out of an archive, and which archives are refused. Pure; fuzzed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::transfer {

inline constexpr std::size_t most_archive_entries = 200'000;
/// Most bytes of all its names and links together. They stand in memory, on every member.
inline constexpr std::size_t most_archive_names = std::size_t{32} << 20;
/// Most bytes of one `data` entry.
inline constexpr std::size_t most_entry_data = std::size_t{256} << 10;

/// What the child says of an archive, entry by entry. On the pipe, fields as in util/wire.hpp:
///   u8 kind, from 1 on · text path · text target or reason · varint size, then that many bytes
/// Bytes follow only `data`. The length of a file is known when its data ends: some archives tell it only then.
struct archive_entry {
  enum class kind : std::uint8_t {
    file = 1,
    data, ///< the next bytes of the file named last
    directory,
    link, ///< symbolic
    hard_link,
    skipped, ///< cannot be stored; `target` is the cause
    end,
    failure,
  };
  kind what = kind::file;
  std::string path;
  std::string target; ///< of a link: a path from the archive's root; of a failure: the reason
  std::uint64_t size = 0;
  bool operator==(const archive_entry&) const = default;
};
[[nodiscard]] std::string encode_entry(const archive_entry& entry);

struct entry_read {
  std::optional<archive_entry> entry; ///< none: more bytes are needed, or `malformed`
  std::size_t consumed = 0;
  bool malformed = false;
};
/// The entry at the start of `input`; its data comes after it.
[[nodiscard]] entry_read decode_entry(std::string_view input);

/// The path as a key below the folder of the archive: without "./" in front. A directory's key ends in a slash, the root's
/// is "". Nothing: it may not be there (msg::path_defect).
[[nodiscard]] std::optional<std::string> entry_key(std::string_view path);

/// The key that a symbolic link at the key `link` means. Nothing: it leads out of the archive, or to its root.
[[nodiscard]] std::optional<std::string> symlink_key(std::string_view link, std::string_view target);

/// Why this image cannot be unpacked, judged by its first 256 KiB: UDF, which libarchive does not read. Empty: it can.
[[nodiscard]] std::string image_defect(std::string_view start);
/// The number of files that the UDF tree of an image states in these bytes.
[[nodiscard]] std::optional<std::uint64_t> udf_file_count(std::string_view start);

/// Of a hybrid image, which also has an ISO 9660 tree.
struct udf_tree {
  std::string defect; ///< unless that one is complete
  std::optional<std::uint64_t> files;
  std::uint64_t image_bytes = 0;
};
/// Whether an ISO 9660 tree with so many files and bytes has all that the UDF tree has.
[[nodiscard]] bool is_complete_tree(const udf_tree& udf, std::uint64_t files, std::uint64_t bytes);

/// True for the first 256 KiB of an ISO 9660 image.
[[nodiscard]] bool is_iso_image(std::string_view start);
/// Why what came out of an ISO image is not all of it: members above 4 GiB come out cut. Empty: it is.
[[nodiscard]] std::string size_defect(std::uint64_t image_bytes, std::uint64_t unpacked_bytes);

} // namespace holdfast::transfer
