// What may come out of an archive, and which archives are refused.
#include "actors/transfer/unpack/archive_names.hpp"
#include "actors/transfer/unpack/archive_rules.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::transfer;

namespace {

using kind = archive_entry::kind;

msg::blob numbered(std::uint8_t number) {
  msg::blob out;
  out.id.sha256[0] = number;
  out.size = number;
  return out;
}

std::vector<std::string> paths_of(const archive_names& names) {
  std::vector<msg::unpacked_file> files;
  CHECK_FALSE(names.finish(files).operator bool());
  std::vector<std::string> out;
  for (const auto& file : files)
    out.push_back(file.path + " " + std::to_string(file.content.size));
  return out;
}

std::string image_with(std::initializer_list<std::string_view> descriptors) {
  std::string out(16 * 2048, '\0');
  for (const auto name : descriptors)
    out += std::string(1, '\1') + std::string(name) + std::string(2048 - 1 - name.size(), '\0');
  return out;
}

} // namespace

TEST_CASE("an entry is read as it was written, and any part of it asks for more") {
  const archive_entry entry{kind::link, "a/b", "c", 0};
  const auto text = encode_entry(entry);
  const auto whole = decode_entry(text + "rest");
  REQUIRE(whole.entry);
  CHECK(*whole.entry == entry);
  CHECK(whole.consumed == text.size());
  for (std::size_t size = 0; size < text.size(); ++size) {
    const auto part = decode_entry(text.substr(0, size));
    CHECK_FALSE(part.entry.has_value());
    CHECK_FALSE(part.malformed);
  }
  CHECK(decode_entry(encode_entry({kind::file, "a", "", 5})).malformed); // bytes follow `data` alone
  CHECK(decode_entry(encode_entry({kind::data, "", "", most_entry_data + 1})).malformed);
  CHECK(decode_entry(std::string("\x09\0\0\0", 4)).malformed);
}

TEST_CASE("names inside archives pass the same rules as others") {
  CHECK(entry_key("./a/b") == "a/b");
  CHECK(entry_key("a/") == "a/");
  CHECK(entry_key("./") == "");
  CHECK(entry_key(".") == "");
  for (const auto* bad :
       {"/etc/passwd", "../a", "a/../../b", "a//b", "a/./b", ".holdfast/blobs/x", "a\nb", "\xff"})
    CHECK_MESSAGE(!entry_key(bad), bad);
  CHECK_FALSE(entry_key(std::string("a\0b", 3)).has_value());
  CHECK_FALSE(entry_key(std::string(1001, 'a')).has_value());
}

TEST_CASE("a symbolic link means a path of the archive, or nothing") {
  CHECK(symlink_key("a/link", "file") == "a/file");
  CHECK(symlink_key("a/link", "../b/./file") == "b/file");
  CHECK_FALSE(symlink_key("a/link", "/etc/passwd").has_value());
  CHECK_FALSE(symlink_key("a/link", "../../etc/passwd").has_value());
  CHECK_FALSE(symlink_key("link", ".").has_value());
}

TEST_CASE("links become the file they mean, wherever it stands; those to nothing are left out") {
  archive_names names;
  names.add_link("first", "second");
  names.add_link("second", "a/file");
  names.add_link("round", "about");
  names.add_link("about", "round");
  names.add_link("folder", "a");
  names.add_file("a/file", numbered(7));
  names.add_directory("empty/");
  CHECK(paths_of(names) == std::vector<std::string>{"a/file 7", "first 7", "folder/file 7", "second 7",
                                                    "empty/ 0", "folder/ 0"});
  names.add_file("a/file", numbered(8)); // the last one counts
  CHECK(paths_of(names).front() == "a/file 8");
}

TEST_CASE("a file where a directory must be refuses the archive") {
  archive_names names;
  names.add_file("a", numbered(1));
  names.add_file("a/b", numbered(2));
  std::vector<msg::unpacked_file> files;
  CHECK(names.finish(files).status == msg::outcome::invalid);
}

TEST_CASE("images that would come out cut are refused") {
  CHECK(image_defect(image_with({"CD001", "CD001", "BEA01", "NSR02", "TEA01"})).find("UDF") !=
        std::string::npos);
  CHECK(image_defect(image_with({"BEA01", "NSR03", "TEA01"})).find("UDF") != std::string::npos);
  CHECK(image_defect(image_with({"CD001", "CD001"})).empty());
  CHECK(image_defect("a short file").empty());
  CHECK(is_iso_image(image_with({"CD001"})));
  CHECK_FALSE(is_iso_image(std::string(100'000, 'x')));
  constexpr std::uint64_t gib = std::uint64_t{1} << 30;
  CHECK(size_defect(3 * gib, 1).empty());
  CHECK(size_defect(5 * gib, 5 * gib - gib / 64).empty());
  CHECK_FALSE(size_defect(9 * gib, 4 * gib).empty());
}
