// When a file root counts as failed, and what a failure does to calls and requests.
#include "actors/transfer/root/pending_calls.hpp"
#include "actors/transfer/root/root_opening.hpp"
#include "actors/transfer/root/root_rules.hpp"
#include "util/wall_clock.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <sstream>
#include <vector>

namespace holdfast::transfer {

using namespace std::chrono_literals;

namespace {

/// Seconds until the detector reports a hang, or 0 if it does not within five minutes.
template <class Activity>
std::uint64_t seconds_until_hung(Activity activity_at) {
  hang_detector detector;
  for (std::uint64_t second = 0; second < 300; ++second) {
    detector.observe(hang_detector::instant(1h) + std::chrono::seconds(second), activity_at(second));
    if (detector.is_hung())
      return second;
  }
  return 0;
}

struct monitored_root {
  monitored_root() {
    std::filesystem::create_directories(path);
    opened = open_root(path, history, monitor, {0, msg::wall_ms});
    REQUIRE_FALSE(monitor->failure());
  }
  ~monitored_root() { std::filesystem::remove_all(path); }

  std::string path = std::filesystem::temp_directory_path() / ("holdfast-root-" + std::to_string(::getpid()));
  int failures = 0;
  root_history history;
  std::shared_ptr<root_monitor> monitor = std::make_shared<root_monitor>(path, [this] { ++failures; });
  opened_root opened;
};

wal::error error_with(int code) {
  return {wal::error_kind::io, code, "an error"};
}

} // namespace

TEST_CASE("a disk is hung after ten seconds without progress") {
  CHECK(seconds_until_hung([](std::uint64_t) { return disk_activity{1, 7}; }) == 10);
}

TEST_CASE("an idle disk, and one whose calls take nine seconds each, is not hung") {
  CHECK(seconds_until_hung([](std::uint64_t) { return disk_activity{}; }) == 0);
  CHECK(seconds_until_hung([](std::uint64_t second) { return disk_activity{1 + second / 9, 7}; }) == 0);
}

TEST_CASE("progress of the device excuses one call for thirty seconds") {
  CHECK(seconds_until_hung([](std::uint64_t second) { return disk_activity{1, second}; }) == 30);
}

TEST_CASE("a pause of the process is not a hung disk") {
  hang_detector detector;
  detector.observe(hang_detector::instant(1h), {1, 0});
  detector.observe(hang_detector::instant(2h), {1, 0});
  CHECK_FALSE(detector.is_hung());
}

TEST_CASE("a root is stalled while a call waits and no sync completes, whatever else the device does") {
  hang_detector detector;
  const hang_detector::instant start(1h);
  detector.observe(start, {1, 0, 0});
  detector.observe(start + 1s, {1, 5, 1});
  CHECK_FALSE(detector.is_stalled());
  detector.observe(start + 2s, {1, 9, 1});
  CHECK((detector.is_stalled() && !detector.is_hung()));
  detector.observe(start + 3s, {2, 9, 1});
  CHECK_FALSE(detector.is_stalled());
}

TEST_CASE("the file system of a path is that of the topmost, longest mount point above it") {
  const auto at = [](const char* path) {
    std::istringstream mountinfo("30 20 8:17 / /srv/boot\\040files rw - ext4 /dev/sdb1 rw\n"
                                 "31 20 8:33 / /srv/tftp rw - ext4 /dev/sdc1 rw\n"
                                 "20 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
                                 "32 31 0:52 / /srv/tftp rw - nfs4 nas:/tftp rw\n");
    return file_system_in(mountinfo, path);
  };
  CHECK(at("/srv/boot files/root") == "8:17");
  CHECK(at("/srv/tftp") == "0:52");
  CHECK(at("/srv/tftpboot") == "8:1");
  CHECK(at("relative").empty());
}

TEST_CASE("a root that keeps failing under requests is opened less and less often") {
  reopen_backoff backoff;
  auto now = reopen_backoff::instant(1h);
  std::vector<std::int64_t> delays;
  for (int round = 0; round < 7; ++round) {
    backoff.opened(now);
    delays.push_back(backoff.failed(now += 5s, true).count());
  }
  CHECK(delays == std::vector<std::int64_t>{1, 2, 4, 8, 16, 30, 30});
  backoff.opened(now);
  CHECK(backoff.failed(now += 5s, false).count() == 1);
  backoff.opened(now);
  CHECK(backoff.failed(now + 60s, true).count() == 1);
}

TEST_CASE(
    "a lack of space or descriptors, one bad sector and an error in the tree leave the root in service") {
  monitored_root root;
  for (const int code : {ENOSPC, EDQUOT, EMFILE, ENOENT, EACCES})
    root.monitor->note_error(error_with(code), ".holdfast/in/a.part", root_monitor::access::write);
  for (int tries = 0; tries < 5; ++tries)
    root.monitor->note_error(error_with(EIO), ".holdfast/blobs/00/a", root_monitor::access::read);
  root.monitor->note_error(error_with(EROFS), "isos/a.iso", root_monitor::access::write);
  CHECK(root.failures == 0);
  root.monitor->note_error(error_with(EIO), ".holdfast/blobs/00/b", root_monitor::access::read);
  root.monitor->note_error(error_with(EIO), ".holdfast/blobs/00/c", root_monitor::access::read);
  CHECK(root.failures == 1);
}

TEST_CASE("after a failed write no call reaches the disk, also of a file that is open") {
  monitored_root root;
  const auto file = root.opened.disk->open("before", wal::open_mode::create);
  REQUIRE(file);
  root.monitor->note_error(error_with(EIO), ".holdfast/in/a.part", root_monitor::access::write);
  CHECK(root.failures == 1);
  root.monitor->close_all();
  CHECK_FALSE((*file)->sync());
  CHECK_FALSE(root.opened.disk->open("after", wal::open_mode::create));
  CHECK_FALSE(std::filesystem::exists(root.path + "/after"));
  CHECK(root.monitor->is_released());
}

TEST_CASE("content that is missing because the root was emptied fails the root first") {
  monitored_root root;
  std::filesystem::remove_all(root.path + "/.holdfast");
  CHECK_FALSE(root.opened.disk->open(".holdfast/blobs/00/a", wal::open_mode::read));
  CHECK(root.failures == 1);
}

TEST_CASE("a request that waits for the disk gets exactly one response when the root fails") {
  const auto calls = std::make_shared<pending_calls>();
  std::vector<std::string> responses;
  const auto done = [&responses](const msg::file_refusal& why) { responses.push_back(why.text); };
  const auto stuck = calls->track<msg::file_refusal>(done);
  calls->abort({msg::outcome::unavailable, "failed"});
  stuck({});
  CHECK_FALSE(calls->track<msg::file_refusal>(done));
  CHECK(responses == std::vector<std::string>{"failed", "failed"});
}

} // namespace holdfast::transfer
