// The names of the store as ordinary files on a real disk, and files that people put among them.
// Requirements: PRE-06, PRE-18, PRE-19, C-28.
#include "actors/transfer/tree/aside_folder.hpp"
#include "actors/transfer/tree/plugin_folder.hpp"
#include "tree_fakes.hpp"

using namespace holdfast;
using namespace holdfast::transfer;

namespace {

/// Counts what drawing asks of the disk below it.
class counted_disk final : public no_disk {
public:
  explicit counted_disk(file_disk& below) : below_(below) {}
  wal::result<disk_entry> look(const std::string& path) override { return counted().look(path); }
  wal::status link(const std::string& from, const std::string& to) override {
    return counted().link(from, to);
  }
  wal::status rename(const std::string& from, const std::string& to) override {
    return counted().rename(from, to);
  }
  wal::status unlink(const std::string& path) override { return counted().unlink(path); }
  wal::status ensure_directory(const std::string& path, unsigned mode) override {
    return counted().ensure_directory(path, mode);
  }
  std::size_t calls = 0;

private:
  file_disk& counted() {
    ++calls;
    return below_;
  }
  file_disk& below_;
};

} // namespace

TEST_CASE("PRE-06 a new name costs the disk two looks and a link, however deep it lies and however often it "
          "is told") {
  constexpr std::size_t count = 50;
  tree_world world;
  counted_disk disk(*world.disk);
  tree_keeper keeper({world.config, world.facts, world.table, world.worker, *world.blobs, disk, [] {}, {}});
  std::vector<file_table::name> told;
  for (std::size_t number = 0; number < count; ++number) {
    const auto text = std::to_string(number);
    world.keep(text);
    world.name("a/b/" + text, text);
    told.insert(told.end(), 2, {std::string(msg::files_prefix), "a/b/" + text, {}});
  }
  world.facts.view = world.store->now();
  world.loop.run(keeper.draw(told));
  CHECK(world.read("files/a/b/49") == "49");
  CHECK(disk.calls <= 3 * count + 10);
}

TEST_CASE("programs read files and ISOs under their names") {
  tree_world world;
  world.keep("one");
  world.keep("two");
  world.name("a/b.txt", "one");
  world.name("a.txt", "one");
  world.name("x.iso", "two", msg::isos_prefix);
  world.draw_all();
  CHECK(world.read("files/a/b.txt") == "one");
  CHECK(world.read("files/a.txt") == "one");
  CHECK(world.read("isos/x.iso") == "two");
  CHECK((world.look("files/a").st_mode & 07777) == 0755);
  CHECK((world.look("files/a/b.txt").st_mode & 07777) == 0444);
  CHECK(world.look("files/a.txt").st_ino == world.look("files/a/b.txt").st_ino);
  CHECK(std::filesystem::is_empty(world.root / ".holdfast/tmp"));
  const auto later = std::chrono::steady_clock::now() + std::chrono::milliseconds(20);
  CHECK(world.loop.run(world.keeper.drawn(world.facts.view->applied_index(), later)));
  CHECK_FALSE(world.loop.run(world.keeper.drawn(world.facts.view->applied_index() + 1, later)));
}

TEST_CASE("a name that is written anew or deleted changes in the tree, and directories stay as long as they "
          "have a name") {
  tree_world world;
  world.keep("old");
  world.keep("new");
  world.name("a/b", "old");
  world.name("a/c", "old");
  world.draw_all();
  world.name("a/b", "new");
  world.draw("a/b");
  CHECK(world.read("files/a/b") == "new");
  CHECK(world.read("files/a/c") == "old");
  world.name("a/c", "new"); // two names of one content
  world.draw("a/c");
  CHECK(world.read("files/a/c") == "new");
  world.store->change(
      [](written_view& to, std::uint64_t index) { to.put(msg::files_prefix, "a/", "{}", index); });
  world.forget("a/b");
  world.forget("a/c");
  world.draw("a/b");
  world.draw("a/c");
  CHECK_FALSE(world.exists("files/a/b"));
  CHECK(world.exists("files/a"));
  world.forget("a/");
  world.draw("a/");
  CHECK_FALSE(world.exists("files/a"));
  CHECK(world.exists("files"));
}

TEST_CASE("a file makes room for a directory, and the other way round") {
  tree_world world;
  world.keep("one");
  world.name("a", "one");
  world.draw_all();
  world.forget("a");
  world.name("a/b", "one");
  world.draw("a/b");
  CHECK(world.read("files/a/b") == "one");
  world.forget("a/b");
  world.name("a", "one");
  world.draw("a");
  CHECK(world.read("files/a") == "one");
}

TEST_CASE("a name whose content is missing shows nothing old") {
  tree_world world;
  world.keep("old");
  world.name("a", "old");
  world.draw_all();
  world.name("a", "new");
  world.draw("a");
  CHECK_FALSE(world.exists("files/a"));
  world.keep("new");
  world.draw("a");
  CHECK(world.read("files/a") == "new");
}

TEST_CASE("the tree is mended after somebody deleted files in it") {
  tree_world world;
  world.keep("one");
  world.name("a/b", "one");
  world.draw_all();
  std::filesystem::remove_all(world.root / "files");
  world.draw_all();
  CHECK(world.read("files/a/b") == "one");
}

TEST_CASE("empty files are files of their own, and go with their names") {
  tree_world world;
  world.keep("");
  world.name("a", "");
  world.name("b", "");
  world.draw_all();
  CHECK(world.read("files/a").empty());
  CHECK(world.look("files/a").st_ino != world.look("files/b").st_ino);
  const auto before = world.look("files/a").st_ino;
  world.forget("b");
  world.draw_all();
  CHECK(world.look("files/a").st_ino == before);
  CHECK_FALSE(world.exists("files/b"));
}

TEST_CASE("files that somebody put into the tree are counted and left, and set aside where a name belongs") {
  tree_world world;
  world.keep("ours");
  world.name("taken", "ours");
  world.put_by_hand("files/left/alone", "theirs");
  world.put_by_hand("files/taken", "in the way");
  world.draw_all();
  CHECK(world.read("files/left/alone") == "theirs");
  CHECK(world.read("files/taken") == "ours");
  CHECK(world.facts.status.strangers == 1);
  CHECK(world.aside() == std::vector<std::string>{"in the way"});
}

TEST_CASE("what was set aside is counted, and deleted after 90 days") {
  tree_world world;
  const std::int64_t now = 10 * aside_kept_ms;
  const auto old = ".holdfast/aside/" + std::to_string(now - aside_kept_ms);
  world.put_by_hand(old + "/files/a/b", "1");
  world.put_by_hand(".holdfast/aside/" + std::to_string(now - aside_kept_ms + 1) + "/files/a", "2");
  world.put_by_hand(".holdfast/aside/notes/1", "somebody else's");
  CHECK(look_at_aside(*world.disk, now) == 2);
  CHECK_FALSE(world.exists(old));
  CHECK(world.aside().size() == 2);
  std::filesystem::remove_all(world.root / ".holdfast/aside"); // as doctor says
  CHECK(look_at_aside(*world.disk, now) == 0);
}

TEST_CASE("symbolic links in the tree lead nowhere") {
  tree_world world;
  const auto outside = world.root / "outside";
  std::filesystem::create_directories(outside);
  std::filesystem::create_directories(world.root / "files");
  std::filesystem::create_symlink(outside, world.root / "files/a");
  world.keep("one");
  world.name("a/b", "one");
  world.draw("a/b");
  CHECK(std::filesystem::is_empty(outside));
  CHECK(world.read("files/a/b") == "one");
  CHECK_FALSE(std::filesystem::is_symlink(world.root / "files/a"));
}

TEST_CASE("a file that somebody put there gets its name, and stays deleted afterwards") {
  tree_world world;
  world.draw_all();
  world.put_by_hand("files/a/by-hand.img", "an image");
  world.put_by_hand("isos/empty", "");
  CHECK(world.loop.run(world.keeper.adopt("")) == "");
  const auto object = world.store->now()->get(msg::files_prefix, "a/by-hand.img");
  REQUIRE(object);
  CHECK(msg::parse_file_record(object->json)->content == blob_of("an image"));
  CHECK(world.store->now()->get(msg::files_prefix, "a/"));
  CHECK(world.store->now()->get(msg::isos_prefix, "empty"));
  CHECK(world.table.is_held(blob_of("an image").id));
  CHECK_FALSE(world.exists(".holdfast/adopting"));
  world.draw_all();
  CHECK(world.read("files/a/by-hand.img") == "an image");
  CHECK(world.aside().empty());
  world.forget("a/by-hand.img");
  CHECK(world.loop.run(world.keeper.adopt("")) == ""); // before it is drawn
  CHECK_FALSE(world.store->now()->get(msg::files_prefix, "a/by-hand.img"));
  world.draw("a/by-hand.img");
  CHECK_FALSE(world.exists("files/a/by-hand.img"));
}

TEST_CASE("files that got their names are no strangers any more") {
  tree_world world;
  world.put_by_hand("files/a", "1");
  world.put_by_hand("files/b", "2");
  world.draw_all();
  CHECK(world.facts.status.strangers == 2);
  CHECK_FALSE(world.loop.run(world.keeper.look()));
  CHECK(world.loop.run(world.keeper.adopt("files/a")) == "");
  CHECK(world.loop.run(world.keeper.look()));
  world.draw_all();
  CHECK(world.facts.status.strangers == 1);
  CHECK_FALSE(world.loop.run(world.keeper.look()));
}

TEST_CASE("only what is at or below the path is taken in") {
  tree_world world;
  world.put_by_hand("files/a/b", "1");
  world.put_by_hand("files/ab", "2");
  CHECK(world.loop.run(world.keeper.adopt("files/a")) == "");
  CHECK(world.store->now()->get(msg::files_prefix, "a/b"));
  CHECK_FALSE(world.store->now()->get(msg::files_prefix, "ab"));
  CHECK(world.loop.run(world.keeper.adopt("files/ab")) == "");
  CHECK(world.store->now()->get(msg::files_prefix, "ab"));
  for (const auto* path : {"elsewhere", "files/../files/a", "files/./a", "files//a"})
    CHECK(world.loop.run(world.keeper.adopt(path)) != "");
}

TEST_CASE("a file that was written just now is waited for") {
  tree_world world;
  const auto began = std::chrono::steady_clock::now();
  world.put_by_hand("files/a", "fresh", false);
  CHECK(world.loop.run(world.keeper.adopt("files/a")) == "");
  CHECK(std::chrono::steady_clock::now() - began >= std::chrono::seconds(2));
  CHECK(world.store->now()->get(msg::files_prefix, "a"));
}

TEST_CASE("a file is not lost when its name could not be written") {
  tree_world world;
  world.put_by_hand("files/a", "precious");
  world.store->refuses = true;
  CHECK(world.loop.run(world.keeper.adopt("")) != "");
  world.draw_all(); // it is a link to a blob by now, and has no name
  CHECK(world.read("files/a") == "precious");
  world.store->refuses = false;
  tree_keeper after_restart(world.tools);
  CHECK(world.loop.run(after_restart.adopt("")) == "");
  CHECK(world.store->now()->get(msg::files_prefix, "a"));
  CHECK_FALSE(world.exists(".holdfast/adopting"));
}

TEST_CASE("C-28 a tree that was copied without its hidden folder has the content of its names") {
  tree_world world;
  world.put_by_hand("files/a/b", "the only copy");
  world.put_by_hand("files/other", "something else");
  world.name("a/b", "the only copy");
  world.name("other", "gone");
  world.table.read(*world.store->now());
  world.draw_all();
  CHECK(world.read("files/a/b") == "the only copy");
  CHECK(world.table.is_held(blob_of("the only copy").id));
  CHECK(world.blobs->hold({blob_of("the only copy").id}).size() == 1);
  CHECK_FALSE(world.exists("files/other"));
  CHECK(world.aside() == std::vector<std::string>{"something else"});
}

TEST_CASE("a file stays deleted though the answer to its adoption was lost") {
  tree_world world;
  world.put_by_hand("files/a", "precious");
  world.store->refuses = true;
  CHECK(world.loop.run(world.keeper.adopt("")) != "");
  world.name("a", "precious"); // it was written all the same
  world.draw("a");
  CHECK(world.read("files/a") == "precious");
  world.forget("a");
  world.draw("a");
  CHECK_FALSE(world.exists("files/a"));
  CHECK(world.loop.run(world.keeper.adopt("")) == "");
  CHECK_FALSE(world.store->now()->get(msg::files_prefix, "a"));
}

TEST_CASE("PRE-06 in a cluster a file that somebody put there gets its name once a majority has it") {
  tree_world world;
  world.put_by_hand("files/a", "precious");
  std::string trouble = "nobody copied it";
  std::vector<msg::blob> asked;
  const auto spread = [&](std::vector<msg::blob> what) -> boost::asio::awaitable<std::string> {
    asked = std::move(what);
    co_return trouble;
  };
  tree_keeper keeper(world.tools, spread);
  CHECK(world.loop.run(keeper.adopt("files/a")) == trouble);
  CHECK(asked == std::vector<msg::blob>{blob_of("precious")});
  CHECK_FALSE(world.store->now()->get(msg::files_prefix, "a"));
  trouble.clear();
  CHECK(world.loop.run(keeper.adopt("files/a")) == "");
  CHECK(world.store->now()->get(msg::files_prefix, "a"));
}

TEST_CASE("files that come later are found, also in directories that were looked at") {
  tree_world world;
  for (const auto* path : {"files/a/1", "files/a/2", "files/a/b/3"}) {
    world.put_by_hand(path, path);
    CHECK(world.loop.run(world.keeper.adopt("")) == "");
    CHECK(world.store->now()->get(msg::files_prefix, std::string(path).substr(6)));
    std::this_thread::sleep_for(std::chrono::milliseconds(1100)); // now it counts as unchanged
    CHECK(world.loop.run(world.keeper.adopt("")) == "");
  }
}

TEST_CASE("plugin providers are copies that can be run") {
  tree_world world;
  std::ofstream(world.root / "plugins/mine") << "made by hand";
  world.keep("first");
  world.keep("second");
  world.name("provider", "first", msg::providers_prefix);
  world.draw_all();
  CHECK(world.read("plugins/provider") == "first");
  CHECK((world.look("plugins/provider").st_mode & 07777) == 0555);
  const auto before = world.look("plugins/provider").st_ino;
  world.draw_all();
  CHECK(world.look("plugins/provider").st_ino == before);
  world.name("provider", "second", msg::providers_prefix);
  world.draw("provider", msg::providers_prefix);
  CHECK(world.read("plugins/provider") == "second");
  world.forget("provider", msg::providers_prefix);
  world.draw("provider", msg::providers_prefix);
  CHECK_FALSE(world.exists("plugins/provider"));
  CHECK(world.read("plugins/mine") == "made by hand");
}

TEST_CASE("of members with one tree only the active draws") {
  tree_world world;
  world.keep("one");
  world.name("a", "one");
  auto setup = std::make_shared<msg::files_setup>(*world.facts.setup);
  setup->alone = false;
  world.facts.setup = setup;
  world.facts.status.shares_tree_with = "b";
  world.draw_all();
  CHECK_FALSE(world.exists("files/a"));
  setup = std::make_shared<msg::files_setup>(*setup);
  setup->active = true;
  world.facts.setup = setup;
  world.draw("a");
  CHECK(world.read("files/a") == "one");
}

TEST_CASE("a member is at work on a shared tree as long as its mark moves") {
  owner_book book;
  CHECK(book.at_work({{"b", 1}}).empty()); // it may have ended long ago
  CHECK(book.at_work({{"b", 2}}) == std::vector<std::string>{"b"});
  CHECK(book.at_work({{"b", 2}, {"c", 1}}) == std::vector<std::string>{"b", "c"});
  CHECK(book.at_work({{"b", 2}}) == std::vector<std::string>{"b"});
  CHECK(book.at_work({{"b", 2}}).empty());
  CHECK(book.at_work({{"b", 3}}).size() == 1);
}

TEST_CASE(
    "PRE-18 a member that gets another id by its enrolment does not share the tree with its former self") {
  tree_world world;
  static_cast<void>(world.loop.run(world.keeper.look()));
  REQUIRE(world.exists(".holdfast/owners/a"));
  auto enrolled = std::make_shared<msg::files_setup>(*world.facts.setup);
  enrolled->self = "b";
  world.facts.setup = enrolled;
  static_cast<void>(world.loop.run(world.keeper.look()));
  CHECK(world.exists(".holdfast/owners/b"));
  CHECK_FALSE(world.exists(".holdfast/owners/a"));
  CHECK(world.facts.status.shares_tree_with.empty());
}

TEST_CASE("members see one another's marks in the tree") {
  tree_world world;
  REQUIRE(touch_mark(*world.disk, "a", 1'000));
  const auto seen = touch_mark(*world.disk, "b", 2'000);
  REQUIRE(seen);
  CHECK(seen->size() == 1);
  CHECK(seen->contains("a"));
  CHECK(find_names_clash(*world.disk, "a") == ""); // of the file systems that tests run on
  CHECK(std::filesystem::is_empty(world.root / ".holdfast/tmp"));
}
