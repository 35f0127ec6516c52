// Content on one disk: receiving, holding, checking and sweeping it. And the disk below, as the kernel has it.
// Requirements: PRE-07, PRE-19, C-28.
#include "actors/transfer/blobs/blob_area.hpp"
#include "blobs_fakes.hpp"
#include "crypto/digest.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

namespace holdfast::transfer {

namespace {

constexpr std::int64_t area_start_ms = 1'700'000'000'000;

struct area_world {
  crash_disk disk;
  std::int64_t clock = area_start_ms;
  std::unique_ptr<blob_store> area;

  explicit area_world(std::uint64_t limit = 0) {
    (void)disk.ensure_directory("files", 0755);
    area = open_blob_area(disk, {limit, [this] { return clock; }});
  }
  void reopen() {
    area.reset();
    area = open_blob_area(disk, {0, [this] { return clock; }});
  }
  msg::blob upload(const std::string& text) const {
    part_facts facts;
    facts.id = "upload";
    facts.wish.length = text.size();
    const auto writer = area->receive(facts);
    REQUIRE(writer);
    REQUIRE((*writer)->write(text));
    const auto done = (*writer)->finish();
    REQUIRE(done);
    return *done;
  }
};

struct real_folder {
  std::filesystem::path path;

  real_folder() {
    std::string pattern = (std::filesystem::temp_directory_path() / "blob-unit-XXXXXX").string();
    path = ::mkdtemp(pattern.data());
  }
  ~real_folder() { std::filesystem::remove_all(path); }
  real_folder(const real_folder&) = delete;
  real_folder& operator=(const real_folder&) = delete;
};

std::string read_whole(blob_reader& from) {
  std::string out;
  while (out.size() < from.size()) {
    const auto piece = from.read(out.size(), 1000);
    REQUIRE(piece);
    REQUIRE_FALSE(piece->empty());
    out += *piece;
  }
  return out;
}

wal::error_kind kind_of(const wal::status& status) {
  REQUIRE_FALSE(status);
  return status.failure().kind;
}

} // namespace

TEST_CASE("an upload becomes content by its digest, and is read back") {
  area_world world;
  const std::string text(5000, 'x');
  const auto made = world.upload(text);
  CHECK(made.size == 5000);
  CHECK(made.id.sha256 == net::sha256(text));
  CHECK(world.area->hold({made.id}) == std::vector<msg::blob_id>{made.id});
  const auto reader = world.area->open(made.id);
  REQUIRE(reader);
  CHECK(read_whole(**reader) == text);
  CHECK(world.area->parts().empty());
  CHECK(world.disk.content(world.area->path_of(made.id)) == text);
  world.reopen();
  CHECK(world.area->hold({made.id}).size() == 1);
}

TEST_CASE("another digest than the expected one leaves nothing behind") {
  area_world world;
  part_facts facts;
  facts.id = "upload";
  facts.wish.expected = msg::blob_id{net::sha256("something else")};
  const auto writer = world.area->receive(facts);
  REQUIRE(writer);
  REQUIRE((*writer)->write("this"));
  const auto done = (*writer)->finish();
  REQUIRE_FALSE(done);
  CHECK(done.failure().kind == wal::error_kind::corrupt);
  CHECK(world.area->all().empty());
  CHECK(world.area->parts().empty());
  CHECK(world.disk.names_below(".holdfast/in/").empty());
}

TEST_CASE("an upload goes on where it was, and a second request ends the first") {
  area_world world;
  part_facts facts;
  facts.id = "upload";
  auto first = world.area->receive(facts);
  REQUIRE(first);
  REQUIRE((*first)->write("one "));
  auto second = world.area->receive(facts);
  REQUIRE(second);
  CHECK((*second)->size() == 4);
  CHECK(kind_of((*first)->write("lost")) == wal::error_kind::invalid);
  REQUIRE((*second)->write("two "));
  REQUIRE((*second)->sync());
  REQUIRE((*second)->write("unsynced"));
  const auto follower = world.area->open_part("upload");
  REQUIRE(follower);
  CHECK(read_whole(**follower) == "one two unsynced");
  first = wal::invalid("");
  second = wal::invalid("");
  world.reopen();
  REQUIRE(world.area->parts().size() == 1);
  CHECK(world.area->parts()[0].wish.offset == 8);
  const auto third = world.area->receive(facts);
  REQUIRE(third);
  REQUIRE((*third)->write("three"));
  const auto done = (*third)->finish();
  REQUIRE(done);
  CHECK(done->id.sha256 == net::sha256("one two three"));
}

TEST_CASE("content stays while somebody was told of it or reads it") {
  area_world world;
  const auto made = world.upload("kept for a while");
  CHECK_FALSE(world.area->sweep(made.id));
  world.clock += blob_store::pinned_ms;
  auto reader = world.area->open(made.id);
  REQUIRE(reader);
  CHECK_FALSE(world.area->sweep(made.id));
  reader = wal::invalid("");
  REQUIRE(world.area->hold({made.id}).size() == 1);
  CHECK_FALSE(world.area->sweep(made.id));
  world.clock += blob_store::pinned_ms;
  CHECK(world.area->sweep(made.id));
  CHECK(world.area->hold({made.id}).empty());
  CHECK(world.area->path_of(made.id).empty());
}

TEST_CASE("content that was told of never goes, however often it is swept beside uploads of the same") {
  crash_disk disk;
  std::atomic<std::int64_t> clock = area_start_ms;
  const auto area = open_blob_area(disk, {0, [&clock] { return clock.load(); }});
  const std::string text = "wanted and unwanted again";
  const msg::blob_id id{net::sha256(text)};
  std::atomic<bool> done = false;
  std::thread sweeper([&] {
    while (!done) {
      area->sweep(id);
      std::this_thread::yield();
    }
  });
  std::size_t lost = 0;
  for (int round = 0; round < 10'000; ++round) {
    part_facts facts;
    facts.id = "upload";
    facts.wish.length = text.size();
    const auto writer = area->receive(facts);
    const bool finished = writer && (*writer)->write(text) && (*writer)->finish();
    const bool told = area->hold({id}).size() == 1;
    const auto reader = area->open(id);
    const auto bytes = reader ? (*reader)->read(0, 100) : wal::result<std::string>(reader.failure());
    lost += finished && told && bytes && *bytes == text ? 0 : 1;
    clock += blob_store::pinned_ms; // its name is deleted
    if (round % 50 == 0)
      (void)disk.sync_all(); // or the disk in memory remembers every change
  }
  done = true;
  sweeper.join();
  CHECK(lost == 0);
}

TEST_CASE("PRE-18 two members on one directory see the same content, and do not write one file") {
  area_world world;
  const auto other = open_blob_area(world.disk, {0, [&world] { return world.clock; }});
  const auto made = world.upload("of both");
  CHECK(other->hold({made.id}).size() == 1);
  part_facts facts;
  facts.id = "shared";
  const auto writer = world.area->receive(facts);
  REQUIRE(writer);
  REQUIRE((*writer)->write("all of it"));
  CHECK_FALSE(other->receive(facts).ok());
  const auto done = (*writer)->finish();
  REQUIRE(done);
  const auto reader = other->open(done->id);
  REQUIRE(reader);
  CHECK(read_whole(**reader) == "all of it");
}

TEST_CASE("rotten content is set aside, and comes back whole") {
  area_world world;
  const auto made = world.upload("right");
  world.disk.write(world.area->path_of(made.id), "wrong", true);
  world.reopen();
  CHECK(world.area->is_doubtful(made.id));
  CHECK(world.area->check(made.id) == blob_health::bad);
  CHECK(world.area->open(made.id).ok() == false);
  CHECK(world.disk.names_below(".holdfast/bad/").size() == 1);
  world.upload("right");
  CHECK(world.area->check(made.id) == blob_health::good);
  CHECK_FALSE(world.area->is_doubtful(made.id));
}

TEST_CASE("what another program wrote into is not held before it was hashed") {
  area_world world;
  const auto made = world.upload("shared with a program");
  world.disk.write(world.area->path_of(made.id), "shared with a program");
  CHECK(world.area->hold({made.id}).empty());
  CHECK(world.area->suspects() == std::vector<msg::blob_id>{made.id});
  CHECK(world.area->check(made.id) == blob_health::good);
  CHECK(world.area->hold({made.id}).size() == 1);
  CHECK_FALSE(world.area->is_doubtful(made.id));
  world.disk.write(world.area->path_of(made.id), "damaged by a program");
  REQUIRE(world.area->open(made.id));
  CHECK(world.area->is_doubtful(made.id)); // whoever reads it does not get its end
  CHECK(world.area->check(made.id) == blob_health::bad);
}

TEST_CASE("PRE-07 what does not fit is refused with numbers") {
  area_world world;
  part_facts facts;
  facts.id = "upload";
  facts.wish.length = 1000;
  world.disk.free = floor_of(world.disk.total) + 999;
  const auto refused = world.area->receive(facts);
  REQUIRE_FALSE(refused);
  CHECK(refused.failure().kind == wal::error_kind::no_space);
  CHECK(refused.failure().what.find("1000 bytes") != std::string::npos);
  world.disk.free += 1;
  const auto taken = world.area->receive(facts);
  CHECK(taken.ok());
  facts.id = "another"; // the first one's room is reserved
  CHECK_FALSE(world.area->receive(facts).ok());
  // But whoever announces all that is free and sends nothing keeps nobody else out.
  facts.wish.length = 500;
  CHECK(world.area->receive(facts).ok());
  facts.wish.length = 1000;
  area_world small(1500);
  small.upload(std::string(1000, 'q'));
  CHECK_FALSE(small.area->receive(facts).ok());
}

TEST_CASE("C-28 a file that somebody put into the tree becomes content without being copied") {
  area_world world;
  world.disk.write("files/by-hand", "by hand");
  const auto inode = world.disk.look("files/by-hand")->inode;
  CHECK_FALSE(world.area->owns_inode(inode));
  const auto made = world.area->adopt("files/by-hand");
  REQUIRE(made);
  CHECK(made->id.sha256 == net::sha256("by hand"));
  CHECK(world.area->owns_inode(inode));
  world.disk.write("files/empty", "");
  REQUIRE(world.area->adopt("files/empty"));
  CHECK_FALSE(world.area->owns_inode(world.disk.look("files/empty")->inode));
}

TEST_CASE("what is kept of an upload reads back, and nothing else is believed") {
  part_facts facts;
  facts.id = "aB-_9";
  facts.touched_ms = area_start_ms;
  facts.wish = {"aB-_9", "somebody", true, "_files", "a/\"b", 77, msg::blob_id{net::sha256("x")}, true, 70};
  const auto read = parse_part_facts(to_json(facts));
  REQUIRE(read);
  CHECK(to_json(*read) == to_json(facts));
  CHECK(read->wish.key == "a/\"b");
  CHECK(read->wish.length == 77);
  CHECK_FALSE(parse_part_facts(R"({"Id":"../x"})"));
  CHECK_FALSE(parse_part_facts(R"({"Id":"x","Length":3,"Synced":4})"));
}

TEST_CASE("PRE-18 the disk never leaves its root, and follows no links") {
  const real_folder folder;
  const auto& root = folder.path;
  std::filesystem::create_directories(root / "top/in");
  std::ofstream(root / "secret") << "secret";
  std::filesystem::create_symlink(root / "secret", root / "top/link");
  std::filesystem::create_directory_symlink(root, root / "top/way-out");
  const auto disk = open_file_disk((root / "top").string());
  for (const auto* path : {"link", "../secret", "way-out/secret", "in/../../secret"})
    CHECK_FALSE(disk->open(path, wal::open_mode::read).ok());
  CHECK_FALSE(disk->unlink("way-out/secret").ok());
  CHECK(std::filesystem::exists(root / "secret"));
  REQUIRE(disk->look("link"));
  CHECK(disk->look("link")->what == disk_entry::kind::other);

  const auto made = disk->open("in/file", wal::open_mode::create);
  REQUIRE(made);
  const std::string text = "0123456789";
  REQUIRE((*made)->write_at(0, std::as_bytes(std::span(text.data(), text.size()))));
  REQUIRE(disk->set_time("in/file", 1'700'000'000'123'456'000));
  CHECK(disk->look("in/file")->size == 10);
  REQUIRE(disk->link("in/file", "second"));
  CHECK(disk->look("second")->links == 2);
  CHECK(disk->look("second")->inode == disk->look("in/file")->inode);
  CHECK(kind_of(disk->remove_directory("in")) == wal::error_kind::invalid);
  CHECK(kind_of(disk->unlink("in/none")) == wal::error_kind::not_found);
  const auto cut = disk->cut_unused("second", 4); // it has another name, and is open
  REQUIRE(cut);
  CHECK_FALSE(*cut);
  REQUIRE(disk->entries(""));
  CHECK(disk->entries("")->size() == 4);
}

TEST_CASE("C-28 a large file on a real disk is taken in, survives a restart, and goes") {
  const real_folder folder;
  const auto file = folder.path / "image";
  std::ofstream(file).put('x');
  std::filesystem::resize_file(file, std::uintmax_t{130} << 20); // a hole takes no room
  const auto disk = open_file_disk(folder.path.string());
  std::int64_t clock = area_start_ms;
  const blob_area_options options{0, [&clock] { return clock; }};
  auto area = open_blob_area(*disk, options);
  const auto made = area->adopt("image");
  REQUIRE(made);
  CHECK(made->size == std::uint64_t{130} << 20);
  CHECK(area->owns_inode(disk->look("image")->inode));
  area.reset();
  area = open_blob_area(*disk, options);
  CHECK(area->suspects().empty());
  REQUIRE(area->hold({made->id}).size() == 1);
  const auto path = folder.path / area->path_of(made->id);
  REQUIRE(disk->unlink("image"));
  clock += blob_store::pinned_ms;
  CHECK(area->sweep(made->id));
  CHECK_FALSE(std::filesystem::exists(path));
  CHECK(disk->entries(".holdfast/tmp")->empty());
}

} // namespace holdfast::transfer
