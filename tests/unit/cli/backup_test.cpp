// A backup folder: what a source streams is copied, checked, and restored to any moment (B-11, C-27).
#include "tools/backup/backup_folder.hpp"
#include "tools/backup/backup_index.hpp"
#include "tools/backup/backup_work.hpp"
#include "tools/backup/content_copy.hpp"
#include "tools/backup/log_copy.hpp"
#include "tools/backup/log_replay.hpp"
#include "tools/backup/moment.hpp"

#include "store/cluster_records.hpp"
#include "store/entry_kinds.hpp"
#include "store/transaction_codec.hpp"
#include "tests/unit/timing.hpp"

#include <wal/log.hpp>
#include <wal/meta_pair.hpp>

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <thread>

#include <unistd.h>

namespace holdfast::cli {

namespace {

constexpr std::uint64_t first_second = 1'000'000;

struct temporary_folder {
  temporary_folder()
      : path((std::filesystem::temp_directory_path() / ("holdfast-backup-" + std::to_string(::getpid())))
                 .string()) {
    std::filesystem::remove_all(path);
  }
  ~temporary_folder() { std::filesystem::remove_all(path); }
  temporary_folder(const temporary_folder&) = delete;
  temporary_folder& operator=(const temporary_folder&) = delete;
  std::string path;
};

std::shared_ptr<const std::string> text_of(const msg::byte_buffer& bytes) {
  return std::make_shared<const std::string>(reinterpret_cast<const char*>(bytes.data()), bytes.size());
}

msg::logged_entry put(std::string prefix, std::string key, std::string json, std::uint64_t second) {
  msg::transaction tx;
  tx.principal = "test";
  tx.time = {static_cast<std::int64_t>(first_second + second * 1000)};
  tx.mutations.push_back({std::move(prefix), std::move(key), std::move(json)});
  msg::byte_buffer out;
  REQUIRE(msg::encode(tx, out) == msg::codec_error::none);
  return {1, static_cast<std::uint8_t>(msg::entry_kind::command), text_of(out)};
}

/// A node's log that is streamed by hand.
class source {
public:
  explicit source(const std::string& directory) {
    auto opened = wal::log::open(wal::posix_file_system(), directory, {}, {});
    REQUIRE(opened.ok());
    log_ = std::move(opened->instance);
  }

  msg::stream_frame write(std::vector<msg::logged_entry> entries) {
    msg::stream::entries frame{{1, "a"}, log_->last_index().value + 1, std::move(entries), 0};
    std::vector<wal::record_view> records;
    for (const auto& one : frame.what)
      records.push_back({.index = {frame.first + records.size()},
                         .term = {one.term},
                         .kind = one.kind,
                         .cut = one.kind == static_cast<std::uint8_t>(msg::entry_kind::compact),
                         .payload = std::as_bytes(std::span{*one.payload})});
    REQUIRE(log_->append(records).ok());
    REQUIRE(log_->sync().ok());
    frame.chain = log_->chain_at(log_->last_index())->value;
    return frame;
  }
  msg::stream::welcome welcome() const {
    return {msg::stream_version, "a", "cluster", {1, "a"}, log_->last_index().value, 1, false, ""};
  }

private:
  std::unique_ptr<wal::log> log_;
};

log_copy_options options_for(const std::string& folder, std::vector<msg::blob>* wanted = nullptr) {
  log_copy_options out;
  out.folder = folder;
  out.wants = [wanted](const msg::blob& one) {
    if (wanted != nullptr)
      wanted->push_back(one);
  };
  out.tell = [](const std::string&) {};
  return out;
}

/// Ten profiles, one a second, and a secret and a member of the old cluster.
void copy_ten(const std::string& root) {
  std::filesystem::create_directories(root);
  source from(root + "/source");
  log_copy copy(options_for(root + "/backup"));
  CHECK(copy.hello().last == 0);
  std::vector<msg::stream_frame> answers;
  REQUIRE(copy.take(from.welcome(), answers));
  REQUIRE(copy.take(from.write({put("_secrets", "baseTokenSecret", R"("s3cret")", 0),
                                put("_cluster", "member/x", R"({"Name":"old"})", 0)}),
                    answers));
  for (std::uint64_t i = 1; i <= 10; ++i)
    REQUIRE(copy.take(from.write({put("profiles", "p" + std::to_string(i), "{}", i)}), answers));
  REQUIRE(copy.take(msg::stream::live{12}, answers));
  CHECK(copy.live());
  CHECK(std::get<msg::stream::ack>(answers.back()).on_disk == 12);
}

std::size_t profiles_at(const std::string& folder, const std::string& moment) {
  return replay_to(folder, read_backup(folder), read_target(moment)).state->count("profiles");
}

} // namespace

TEST_CASE("backup: a moment is read as RFC 3339 has it") {
  CHECK(read_moment("1970-01-01T00:00:01Z") == 1000);
  CHECK(read_moment("1970-01-01T02:00:00.25+02:00") == 250);
  CHECK(moment_text(1'250) == "1970-01-01T00:00:01.250Z");
  for (const auto* wrong :
       {"", "1970-02-30", "1970-13-01T00:00:00Z", "1970-01-01T00", "1970-01-01T24:00:00Z"})
    CHECK_FALSE(read_moment(wrong));
}

TEST_CASE("backup: backup.json is refused when one byte of it changed") {
  const backup_record record{"cluster", {2, "node"}, {{1, 0, 90, 5'000}, {3, 95, 400, 9'000}}};
  const auto text = to_json(record);
  CHECK(parse_backup(text) == record);
  CHECK(gaps_of(record) == std::vector<backup_gap>{{91, 94}});
  for (std::size_t i = 0; i < text.size(); ++i) {
    auto flipped = text;
    flipped[i] = static_cast<char>(flipped[i] ^ 1);
    CHECK_FALSE(parse_backup(flipped));
  }
}

TEST_CASE("backup: a folder has every moment of the log, by index and by time") {
  const temporary_folder at;
  copy_ten(at.path);
  const auto folder = at.path + "/backup";
  CHECK(profiles_at(folder, "latest") == 10);
  CHECK(profiles_at(folder, "2") == 0);
  CHECK(profiles_at(folder, "7") == 5);
  CHECK(profiles_at(folder, moment_text(first_second + 3'999)) == 3);
  CHECK_THROWS_AS((void)profiles_at(folder, "13"), failure);
}

TEST_CASE("backup: it goes on where it stopped, and asks for the content that the log names") {
  const temporary_folder at;
  std::filesystem::create_directories(at.path);
  source from(at.path + "/source");
  const msg::blob content{*msg::parse_blob_id(std::string(64, 'a')), 5};
  std::vector<msg::stream_frame> answers;
  std::uint32_t chain = 0;
  {
    log_copy copy(options_for(at.path + "/backup"));
    REQUIRE(copy.take(from.welcome(), answers));
    const auto frame = from.write({put("_files", "a.img", msg::to_json(msg::file_record{content, {1}}), 1)});
    chain = std::get<msg::stream::entries>(frame).chain;
    REQUIRE(copy.take(frame, answers));
  }
  std::vector<msg::blob> wanted;
  log_copy copy(options_for(at.path + "/backup", &wanted));
  CHECK(copy.hello().last == 1);
  CHECK(copy.hello().chain == chain);
  CHECK(wanted == std::vector<msg::blob>{content});
  REQUIRE(copy.take(from.welcome(), answers));
  CHECK(copy.take(from.write({put("profiles", "p", "{}", 2)}), answers));
}

TEST_CASE("backup: content that went with old runs is fetched again once it is named again") {
  const temporary_folder at;
  const msg::blob content{*msg::parse_blob_id(std::string(64, 'a')), 5};
  const auto path = content_path(at.path, content.id);
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream{path} << "bytes";
  std::atomic<int> connected = 0;
  const auto connect = [&connected]() -> std::unique_ptr<session> {
    ++connected;
    throw failure{"no server"};
  };
  content_copy copy(at.path, connect, true);
  const auto wait_until = [](const auto& met) {
    for (int i = 0; i < holdfast::timing::deadline / std::chrono::milliseconds(1) && !met(); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return met();
  };
  copy.want(content);
  CHECK(wait_until([&] { return copy.idle(); }));
  CHECK(connected == 0);
  std::filesystem::remove(path);
  copy.want(content);
  CHECK(wait_until([&] { return connected > 0; }));
  CHECK_FALSE(copy.idle()); // it is tried for as long as it takes
}

TEST_CASE("backup: the log of another cluster, or of an overtaken node, never comes into the folder") {
  const temporary_folder at;
  copy_ten(at.path);
  log_copy copy(options_for(at.path + "/backup"));
  std::vector<msg::stream_frame> answers;
  msg::stream::welcome other{msg::stream_version, "b", "another", {1, "a"}, 12, 1, false, ""};
  CHECK_THROWS_AS((void)copy.take(other, answers), folder_failure);
  other.cluster = "cluster";
  other.now = {};
  CHECK_FALSE(copy.take(other, answers));
  CHECK(copy.last() == 12);
}

TEST_CASE("backup: verify finds one changed byte of the log") {
  const temporary_folder at;
  copy_ten(at.path);
  const auto folder = at.path + "/backup";
  std::ostringstream out;
  verify_backup(folder, out);
  CHECK(out.str().starts_with("sound"));
  const auto file = run_path(folder, 1) + "/log.0";
  for (const std::streamoff place : {10, 70, 200, 900}) {
    std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekg(place);
    const auto before = static_cast<char>(bytes.get());
    const auto write = [&](char byte) {
      bytes.seekp(place);
      bytes.put(byte);
      bytes.flush();
    };
    write(static_cast<char>(before ^ 4));
    CHECK_THROWS_AS(verify_backup(folder, out), failure);
    write(before);
  }
}

TEST_CASE("backup: a restored node has the objects and nothing of its old cluster") {
  const temporary_folder at;
  copy_ten(at.path);
  const auto root = at.path + "/node";
  std::ostringstream out;
  restore_backup({at.path + "/backup", read_target("7"), root, true}, out);
  CHECK_FALSE(std::filesystem::exists(root));
  restore_backup({at.path + "/backup", read_target("7"), root, false}, out);
  const auto log = replay_run(root + "/wal", {});
  REQUIRE(log.error.empty());
  CHECK(log.state->count("profiles") == 5);
  CHECK(log.state->count(msg::cluster_prefix) == 0);
  CHECK(log.state->count(msg::cluster_secrets_prefix) == 0);
  const auto first = wal::read_meta(wal::posix_file_system(), root + "/raft");
  REQUIRE(first.ok());
  CHECK(first->hint.index.value == log.index);
  CHECK(first->cluster_id != "cluster");
  CHECK_THROWS_AS(restore_backup({at.path + "/backup", {}, root, false}, out), failure);
}

TEST_CASE("backup: what an overtaken node wrote alone stays restorable, and a new run begins") {
  const temporary_folder at;
  copy_ten(at.path);
  const auto folder = at.path + "/backup";
  log_copy copy(options_for(folder));
  std::vector<msg::stream_frame> answers;
  const msg::fence_record fence{{{2, "b"}, 9}, 1, true, {}};
  const msg::stream::welcome promoted{msg::stream_version, "b", "cluster", {2, "b"}, 20, 1, false,
                                      msg::to_json(fence)};
  CHECK_FALSE(copy.take(promoted, answers));
  CHECK(copy.trouble().empty());
  CHECK(copy.hello().last == 0);
  CHECK(copy.take(promoted, answers));
  CHECK(read_backup(folder).runs.back().last == 12);
  CHECK(profiles_at(folder, "12") == 10);
}

TEST_CASE("backup: entries that format 1 unlisted after a promotion become restorable again") {
  const temporary_folder at;
  copy_ten(at.path);
  const auto folder = at.path + "/backup";
  auto shortened = read_backup(folder);
  shortened.format = 1;
  shortened.runs.back().last = 8;
  write_backup(folder, shortened);
  const auto migrated = require_backup_index(folder).record;
  CHECK(migrated.format == 2);
  CHECK(replay_to(folder, migrated, read_target("12")).state->count("profiles") == 10);
}

TEST_CASE("backup: a node that becomes the active one of a pair goes on in the same run") {
  const auto first = msg::next_fence({}, {{1, "a"}, 1}, 0, false);
  CHECK(common_end("", msg::to_json(first), 12) == 12);
  const auto second = msg::next_fence(first, {{2, "b"}, 9}, 0, true);
  CHECK(common_end("", msg::to_json(second), 12) == 8);
  CHECK(common_end(msg::to_json(first), msg::to_json(second), 12) == 8);
  CHECK(common_end(msg::to_json(first), msg::to_json(first), 12) == 12);
}

TEST_CASE("backup: it goes on from the other node of a pair, whose log has another id") {
  const temporary_folder at;
  copy_ten(at.path);
  log_copy copy(options_for(at.path + "/backup"));
  std::vector<msg::stream_frame> answers;
  const auto first = msg::next_fence({}, {{1, "a"}, 1}, 0, false);
  const auto second = msg::next_fence(first, {{2, "b"}, 13}, 0, false);
  const msg::stream::welcome other{msg::stream_version, "b", "its own id", {2, "b"}, 20, 1, false,
                                   msg::to_json(second)};
  CHECK(copy.take(other, answers));
  CHECK(copy.last() == 12);
}

} // namespace holdfast::cli
