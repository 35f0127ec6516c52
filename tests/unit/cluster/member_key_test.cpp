// The file with the key by which the other members know a node.
#include "nodefiles/member_key.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

using namespace holdfast::cluster;
namespace fs = std::filesystem;

namespace {

struct key_folder {
  key_folder() {
    std::string name = (fs::temp_directory_path() / "holdfast-key-XXXXXX").string();
    path = ::mkdtemp(name.data());
    fs::create_directories(path / "raft");
  }
  key_folder(const key_folder&) = delete;
  key_folder& operator=(const key_folder&) = delete;
  ~key_folder() { fs::remove_all(path); }

  [[nodiscard]] fs::path file() const { return path / "raft" / "member.key"; }
  [[nodiscard]] std::string text() const {
    std::ifstream in(file());
    return {std::istreambuf_iterator<char>(in), {}};
  }
  [[nodiscard]] stored_key load(bool afresh = false) const {
    io_error error;
    auto out = load_member_key(path.string(), afresh, error);
    REQUIRE_MESSAGE(out.has_value(), error);
    return std::move(*out);
  }

  fs::path path;
};

constexpr auto owner_alone = fs::perms::owner_read | fs::perms::owner_write;

} // namespace

TEST_CASE("a member's key is made once, for its owner's eyes, and is the same at the next start") {
  const key_folder root;
  const auto made = root.load();
  CHECK(made.note.empty());
  CHECK(fs::status(root.file()).permissions() == owner_alone);
  CHECK(root.text().size() == 89); // base64 of 64 bytes and the end of the line
  const auto again = root.load();
  CHECK(again.key.public_raw() == made.key.public_raw());
  CHECK(again.note.empty());
}

TEST_CASE("the copy of a node that stands alone gets a key of its own") {
  const key_folder root;
  const auto original = root.load().key.public_raw();
  const auto own = root.load(true).key.public_raw();
  CHECK(own != original);
  CHECK(root.load().key.public_raw() == own);
}

TEST_CASE("TLS-08 a damaged key is kept aside, and the way back into the cluster is named") {
  const key_folder root;
  const auto before = root.load().key.public_raw();
  const auto whole = root.text();
  auto other_half = whole; // the seed no longer belongs to the public key
  other_half[0] = other_half[0] == 'A' ? 'B' : 'A';
  int number = 0;
  for (const auto& damaged : {std::string(), whole.substr(0, 40), std::string("no base64"), other_half}) {
    CAPTURE(damaged.size());
    std::ofstream(root.file()) << damaged;
    const auto loaded = root.load();
    CHECK(loaded.key.public_raw() != before);
    CHECK(loaded.note.find("holdfast system ha enroll") != std::string::npos);
    CHECK(fs::exists(root.file().string() + ".damaged-" + std::to_string(++number)));
    CHECK(root.load().key.public_raw() == loaded.key.public_raw());
  }
}

TEST_CASE("a key that cannot be read is no reason to make another one") {
  const key_folder root;
  fs::create_directory(root.file());
  io_error error;
  CHECK_FALSE(load_member_key(root.path.string(), false, error).has_value());
  CHECK(error.find("member.key") != std::string::npos);
}

TEST_CASE("a key that others could read is closed to them, and that is said") {
  const key_folder root;
  const auto before = root.load().key.public_raw();
  fs::permissions(root.file(), owner_alone | fs::perms::group_read);
  const auto loaded = root.load();
  CHECK(loaded.key.public_raw() == before);
  CHECK(loaded.note.find("readable by other users") != std::string::npos);
  CHECK(fs::status(root.file()).permissions() == owner_alone);
  CHECK(root.load().note.empty());
}
