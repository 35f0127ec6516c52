// An archive becomes blobs and names; the reader of archives lives in a process that may do nothing else.
#include "actors/transfer/unpack/archive_intake.hpp"
#include "actors/transfer/unpack/archive_reader.hpp"
#include "actors/transfer/unpack/explode_child.hpp"

#include "pull_fakes.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <iterator>

using namespace holdfast;
using namespace holdfast::transfer;

namespace {

using kind = archive_entry::kind;

/// The child is this program started anew, so this stands in for the first lines of the daemon's main().
[[maybe_unused]] const bool is_child = [] {
  std::ifstream line("/proc/self/cmdline");
  const std::string words{std::istreambuf_iterator<char>(line), {}};
  const auto first = words.find('\0');
  if (first == std::string::npos ||
      words.compare(first + 1, std::string::npos, std::string(explode_word) + '\0') != 0)
    return false;
  const char* arguments[] = {"test", explode_word};
  ::_exit(run_explode_child(2, arguments).value_or(1));
}();

/// An entry of a tar archive (POSIX.1-1988, ustar).
std::string tar_entry(const std::string& name, char type, const std::string& content,
                      const std::string& link = {}) {
  std::string head(512, '\0');
  const auto put = [&head](std::size_t at, const std::string& text) { head.replace(at, text.size(), text); };
  const auto octal = [](std::size_t value, int digits) {
    std::array<char, 16> text{};
    std::snprintf(text.data(), text.size(), "%0*zo", digits, value);
    return std::string(text.data());
  };
  put(0, name);
  put(100, "0000644");
  put(108, "0000000");
  put(116, "0000000");
  put(124, octal(content.size(), 11));
  put(136, "00000000000");
  put(148, "        ");
  head[156] = type;
  put(157, link);
  put(257, "ustar");
  put(263, "00");
  std::size_t sum = 0;
  for (const char c : head)
    sum += static_cast<unsigned char>(c);
  put(148, octal(sum, 6) + '\0');
  return head + content + std::string((512 - content.size() % 512) % 512, '\0');
}

net::unique_fd file_with(const std::string& content) {
  std::string path = "/tmp/holdfast-archive-XXXXXX";
  net::unique_fd out(::mkstemp(path.data()));
  REQUIRE(out.valid());
  ::unlink(path.c_str());
  REQUIRE(::write(out.get(), content.data(), content.size()) == static_cast<ssize_t>(content.size()));
  ::lseek(out.get(), 0, SEEK_SET);
  return out;
}

msg::unpacked take_all(archive_intake& from) {
  while (!from.ended())
    from.step();
  return from.take();
}

msg::unpacked unpack_file(blob_store& into, const std::string& archive) {
  const auto child = std::make_shared<explode_child>(file_with(archive));
  archive_intake intake(
      into, [child] { return child->read(); }, 0);
  return take_all(intake);
}

/// What a reader said, in pieces of that size.
archive_intake::entry_source said(std::string text, std::size_t piece) {
  return [text = std::move(text), piece, at = std::size_t{0}]() mutable {
    auto out = text.substr(std::min(at, text.size()), piece);
    at += out.size();
    return out;
  };
}

std::string data_of(const std::string& bytes) {
  std::string out;
  for (std::size_t at = 0; at < bytes.size(); at += most_entry_data) {
    const auto piece = bytes.substr(at, most_entry_data);
    out += encode_entry({kind::data, "", "", piece.size()}) + piece;
  }
  return out;
}

} // namespace

TEST_CASE("files of any size come out of what the reader says, however it is cut into pieces") {
  const std::string large(3 * most_entry_data + 5, 'x');
  const auto all = encode_entry({kind::directory, "./", "", 0}) +
                   encode_entry({kind::directory, "d/", "", 0}) +
                   encode_entry({kind::file, "d/small", "", 0}) + data_of("hello") +
                   encode_entry({kind::file, "empty", "", 0}) + encode_entry({kind::file, "large", "", 0}) +
                   data_of(large) + encode_entry({kind::link, "same", "d/small", 0}) +
                   encode_entry({kind::end, "", "", 0});
  for (const std::size_t piece : {std::size_t{7}, std::size_t{100'000}, all.size()}) {
    memory_blobs blobs;
    archive_intake intake(blobs, said(all, piece), 0);
    const auto out = take_all(intake);
    REQUIRE_MESSAGE(!out.why, out.why.text);
    REQUIRE(out.files.size() == 5);
    CHECK(out.files[0].path == "d/small");
    CHECK(out.files[0].content == blob_of("hello"));
    CHECK(out.files[1].content == blob_of(""));
    CHECK(out.files[2].content == blob_of(large));
    CHECK(out.files[3].path == "same");
    CHECK(out.files[3].content == blob_of("hello"));
    CHECK(out.files[4].path == "d/");
    CHECK(blobs.all().size() == 3);
  }
}

TEST_CASE("an archive is refused as a whole, whatever is wrong with it") {
  const auto refusal = [](const std::string& text) {
    memory_blobs blobs;
    archive_intake intake(blobs, said(text, 1000), 0);
    const auto out = take_all(intake);
    CHECK(out.files.empty());
    return out.why;
  };
  const auto file = encode_entry({kind::file, "a", "", 0}) + data_of("hello");
  CHECK(refusal(file).status == msg::outcome::invalid); // it has no end
  CHECK(refusal("").status == msg::outcome::invalid);
  CHECK(refusal(file + encode_entry({kind::failure, "", "torn", 0})).text.find("torn") != std::string::npos);
  CHECK(refusal(data_of("hello")).status == msg::outcome::invalid);
  const auto outside = refusal(encode_entry({kind::file, "../../etc/passwd", "", 0}));
  CHECK(outside.status == msg::outcome::invalid);
  CHECK(outside.text.find("../../etc/passwd") != std::string::npos);
  std::string links; // few entries, and much that each member would keep in memory
  for (std::size_t i = 0; i <= most_archive_names / 4000; ++i)
    links += encode_entry({kind::link, std::to_string(i), std::string(4000, 'x'), 0});
  CHECK(refusal(links + encode_entry({kind::end, "", "", 0})).text.find("names") != std::string::npos);
}

TEST_CASE("a tar archive comes out of the shut-in reader, and garbage is refused") {
  if (!can_read_archives())
    return;
  memory_blobs blobs;
  const auto archive = tar_entry("boot/", '5', "") +
                       tar_entry("boot/kernel", '0', std::string(200'000, 'k')) +
                       tar_entry("boot/link", '2', "", "kernel") + tar_entry("hard", '1', "", "boot/kernel") +
                       tar_entry("pipe", '6', "") + std::string(1024, '\0');
  const auto out = unpack_file(blobs, archive);
  REQUIRE_MESSAGE(!out.why, out.why.text);
  std::vector<std::string> paths;
  for (const auto& file : out.files)
    paths.push_back(file.path);
  CHECK(paths == std::vector<std::string>{"boot/kernel", "boot/link", "hard", "boot/"});
  CHECK(out.files[1].content == blob_of(std::string(200'000, 'k')));
  CHECK(out.files[2].content == out.files[1].content);

  CHECK(unpack_file(blobs, "this is no archive, but a text that is long enough to be looked at").why.status ==
        msg::outcome::invalid);
  CHECK(unpack_file(blobs, archive.substr(0, 100'000)).why.status == msg::outcome::invalid);
}
