// Power cuts at every call of a history of uploads, small bodies, adopted and swept content, and the states that the disk
// may be left in.
// Requirements: PRE-07.
#include "actors/transfer/blobs/blob_area.hpp"
#include "blobs_fakes.hpp"
#include "crypto/digest.hpp"

#include <doctest/doctest.h>

namespace holdfast::transfer {

namespace {

constexpr std::int64_t long_after = 20 * 60 * 1000;

msg::blob_id id_of_text(std::string_view text) {
  return {net::sha256(text)};
}

/// What somebody was told.
struct crash_history {
  std::set<msg::blob_id> held;  ///< must be there
  std::set<msg::blob_id> young; ///< may be there: the log has them too
};

std::unique_ptr<blob_store> open_area_at(crash_disk& disk, std::int64_t& clock) {
  return open_blob_area(disk, {0, [&clock] { return clock; }});
}

void upload_text(blob_store& area, const std::string& id, const std::string& text, crash_history& known) {
  part_facts facts;
  facts.id = id;
  facts.wish.length = text.size();
  const auto writer = area.receive(facts);
  if (!writer)
    return;
  const auto half = text.size() / 2;
  if (!(*writer)->write(std::string_view(text).substr(0, half)) || !(*writer)->sync() ||
      !(*writer)->write(std::string_view(text).substr(half)))
    return;
  if (const auto done = (*writer)->finish(); done)
    known.held.insert(done->id);
}

void live_for_a_while(crash_disk& disk, crash_history& known) {
  std::int64_t clock = 1'700'000'000'000;
  std::unique_ptr<blob_store> area;
  try {
    area = open_area_at(disk, clock);
  } catch (const std::runtime_error&) {
    return;
  }
  upload_text(*area, "first", std::string(3000, 'a'), known);
  for (const std::string text : {"small", "", "smaller"}) {
    if (area->write_young(id_of_text(text), text))
      known.young.insert(id_of_text(text));
  }
  if (area->settle())
    known.held.insert(known.young.begin(), known.young.end());
  if (const auto taken = area->adopt("files/by-hand"); taken)
    known.held.insert(taken->id);
  upload_text(*area, "second", std::string(2000, 'b'), known);
  clock += long_after;
  known.held.erase(id_of_text(std::string(3000, 'a')));
  area->sweep(id_of_text(std::string(3000, 'a')));
  upload_text(*area, "again", std::string(3000, 'a'), known);
}

std::unique_ptr<crash_disk> disk_with_a_file() {
  auto out = std::make_unique<crash_disk>();
  (void)out->ensure_directory("files", 0755);
  out->write("files/by-hand", "put there by hand");
  return out;
}

void check_after_crash(crash_disk& disk, const crash_history& known) {
  std::int64_t clock = 1'700'000'000'000 + 2 * long_after;
  const auto area = open_area_at(disk, clock);
  for (const auto& path : disk.names_below(".holdfast/blobs/"))
    CHECK(msg::to_string(id_of_text(disk.content(path))) == path.substr(path.rfind('/') + 1));
  const std::vector<msg::blob_id> wanted(known.held.begin(), known.held.end());
  for (const auto& id : area->suspects())
    CHECK(area->check(id) == blob_health::good);
  CHECK(area->hold(wanted).size() == wanted.size());
  CHECK(disk.names_below(".holdfast/tmp/").empty());
  CHECK(disk.names_below(".holdfast/young/").empty());
}

} // namespace

TEST_CASE("PRE-07 power cut at every call: no content has its name before it is whole, and none that was "
          "told is lost") {
  crash_history all;
  const auto quiet = disk_with_a_file();
  live_for_a_while(*quiet, all);
  REQUIRE(all.held.size() == 6);
  REQUIRE(quiet->calls() > 40);
  for (std::uint64_t call = 1; call <= quiet->calls() + 1; ++call) {
    CAPTURE(call);
    const auto disk = disk_with_a_file();
    disk->cut_power_at(call);
    crash_history known;
    live_for_a_while(*disk, known);
    for (std::uint64_t seed = 0; seed < 12; ++seed) {
      CAPTURE(seed);
      check_after_crash(*disk->after_power_cut(call * 1000 + seed), known);
    }
  }
}

TEST_CASE("PRE-07 small bodies that a disk failed to write are written again before they count as synced") {
  std::int64_t clock = 1'700'000'000'000;
  crash_disk disk;
  const auto area = open_area_at(disk, clock);
  const auto what = id_of_text("small");
  REQUIRE(area->write_young(what, "small"));
  disk.fail_next_sync();
  CHECK_FALSE(area->settle());
  CHECK(area->hold({what}).empty());
  REQUIRE(area->settle());
  CHECK(area->hold({what}).size() == 1);
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    const auto later = disk.after_power_cut(seed);
    const auto after = open_area_at(*later, clock);
    CHECK(after->hold({what}).size() == 1);
  }
}

TEST_CASE("PRE-07 an upload goes on after a power cut from what was synced") {
  std::int64_t clock = 1'700'000'000'000;
  crash_disk disk;
  part_facts facts;
  facts.id = "upload";
  {
    const auto area = open_area_at(disk, clock);
    const auto writer = area->receive(facts);
    REQUIRE(writer);
    REQUIRE((*writer)->write("synced "));
    REQUIRE((*writer)->sync());
    REQUIRE((*writer)->write("not synced"));
  }
  const auto later = disk.after_power_cut(7);
  const auto area = open_area_at(*later, clock);
  const auto writer = area->receive(facts);
  REQUIRE(writer);
  // The facts themselves are not synced: a crash may drop the part, and never makes it longer than it surely is.
  const std::string before = (*writer)->size() == 0 ? "" : "synced ";
  CHECK((*writer)->size() == before.size());
  REQUIRE((*writer)->write("and more"));
  const auto done = (*writer)->finish();
  REQUIRE(done);
  CHECK(done->id == id_of_text(before + "and more"));
}

} // namespace holdfast::transfer
