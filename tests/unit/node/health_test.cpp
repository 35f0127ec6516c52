// What a member keeps of its own health over time: hold times of findings, trends, history, and the journal.
// Requirements: LOG-05, C-23.
#include "actors/health/journal.hpp"
#include "actors/health/sample_history.hpp"
#include "actors/health/trends.hpp"
#include "findings/finding_book.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <fstream>
#include <future>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

const std::chrono::steady_clock::time_point health_began{100h};

struct journal_folder {
  std::filesystem::path path =
      std::filesystem::temp_directory_path() / ("holdfast-journal-" + std::to_string(::getpid()));
  ~journal_folder() { std::filesystem::remove_all(path); }
};

std::vector<node::journal_entry> read_all(node::journal& from, std::int64_t since_ms = 0) {
  std::promise<std::vector<node::journal_entry>> found;
  from.read(since_ms, 5000,
            [&](std::vector<node::journal_entry> entries) { found.set_value(std::move(entries)); });
  return found.get_future().get();
}

msg::journal_event event_with(std::string text) {
  return {"test", std::move(text), "anna", 3, 7};
}

msg::actor_row running_actor(std::uint64_t messages, std::uint64_t mailbox, std::uint64_t restarts = 0) {
  msg::actor_row row;
  row.name = "replay";
  row.state = "running";
  row.messages = messages;
  row.mailbox = mailbox;
  row.restarts = restarts;
  return row;
}

bool has_words(const std::string& text, const char* words) {
  return text.find(words) != std::string::npos;
}

} // namespace

TEST_CASE("a finding is told after its hold time, ends after its own, and each reader learns both once") {
  findings::finding_book book;
  const auto look = [&book](std::chrono::seconds at, bool holds) {
    std::vector<findings::finding> found;
    if (holds)
      found.push_back({"follower-behind", findings::severity::warning, "c", "is behind", "wait"});
    return book.note(found, {}, health_began + at, at.count() * 1000).size();
  };
  CHECK(look(1s, true) + look(3s, true) + look(4s, false) + look(5s, true) + look(7s, true) == 0);
  CHECK(book.after(0).empty());
  CHECK(look(8s, true) == 1);
  REQUIRE(book.after(0).size() == 1);
  CHECK(book.after(0).front().since_ms == 5000);
  const auto place = book.place();
  CHECK(look(9s, false) + look(10s, true) + look(12s, false) == 0);
  CHECK(book.after(place).empty());
  CHECK(look(13s, false) == 1);
  CHECK(book.after(0).empty());
  REQUIRE(book.after(place).size() == 1);
  CHECK(book.after(place).front().ended_ms == 13000);
  CHECK(look(1h, false) == 0);
  CHECK(book.after(place).empty());
}

TEST_CASE("trends: an actor that stands still, one that falls behind, and restarts of the last ten minutes") {
  node::trends seen;
  auto now = health_began;
  const auto look = [&](const msg::actor_row& row) {
    seen.look({row}, 0, now += 1s, 0);
    return json::encode(seen.current());
  };
  for (int idle = 0; idle < 9; ++idle)
    CHECK_FALSE(has_words(look(running_actor(5, 0)), "replay"));
  for (int waiting = 0; waiting < 3; ++waiting)
    CHECK_FALSE(has_words(look(running_actor(5, 2)), "replay"));
  CHECK(has_words(look(running_actor(5, 2)), R"("StuckS":3)"));
  for (std::uint64_t step = 1; step < 10; ++step)
    CHECK_FALSE(has_words(look(running_actor(5 + step, 20 * step)), "replay"));
  CHECK(has_words(look(running_actor(20, 200)), R"("Growing":true)"));
  CHECK(has_words(look(running_actor(21, 0, 3)), R"("Restarts":3)"));
  now += 10min;
  CHECK_FALSE(has_words(look(running_actor(22, 0, 3)), "replay"));
}

TEST_CASE("trends: a disk that fills steadily has its time, one large upload gives none") {
  node::trends steady;
  node::trends once;
  for (std::uint64_t minute = 0; minute <= 60; ++minute) {
    const auto now = health_began + std::chrono::minutes(minute);
    steady.look({}, 360'000'000 - minute * 1'000'000, now, 0);
    once.look({}, minute < 50 ? 360'000'000 : 60'000'000, now, 0);
  }
  CHECK(has_words(json::encode(steady.current()), R"("DiskFullInS":1800)")); // 18,000 s, rounded
  CHECK(has_words(json::encode(once.current()), R"("DiskFullInS":0)"));
}

TEST_CASE("the history has a rate every five seconds, for half an hour") {
  msg::member_health health;
  health.consensus_id = health.consensus.active_id = "a";
  node::sample_history history;
  msg::member_counters now;
  for (std::uint64_t second = 1; second < 3600; ++second) {
    now.at = health_began + std::chrono::seconds(second);
    now.applied = second * 7;
    history.offer(health, now, 0);
  }
  rapidjson::Document line;
  msg::health_answer answer;
  answer.history = history.kept();
  REQUIRE(msg::parse_object(protocol::event_lines(answer).front().json, line));
  REQUIRE(line["Writes"].Size() == 360);
  CHECK(line["Writes"][359].GetDouble() == 7);
  CHECK(line["Active"][0].GetDouble() == 1);
}

TEST_CASE("the journal goes on over a restart and a torn line, by the leader's clock") {
  const journal_folder folder;
  {
    node::journal first(folder.path);
    CHECK(first.last_before().number == 0);
    first.add(event_with("one"), 1000);
  }
  std::ofstream(folder.path / "current.jsonl", std::ios::app) << R"({"Entry":2,"At)";
  node::journal second(folder.path);
  CHECK(second.last_before().what.text == "one");
  second.correct_by(500ms);
  second.add(event_with("two"), 3000);
  second.flush(10s);
  node::journal reader(folder.path);
  const auto all = read_all(reader);
  REQUIRE(all.size() == 2);
  CHECK(node::to_json(all[1]) ==
        R"({"Entry":2,"AtMs":2500,"Event":"test","Text":"two","Term":3,"Index":7,"Principal":"anna"})");
  CHECK(read_all(reader, 2000).size() == 1);
}

TEST_CASE("the journal takes two files of a MiB at most, and keeps the newest") {
  const journal_folder folder;
  node::journal kept(folder.path);
  for (int entry = 1; entry <= 2500; ++entry) {
    kept.add(event_with(std::string(5000, 'x')), entry);
    if (entry % 100 == 0)
      kept.flush(10s);
  }
  for (const auto& file : std::filesystem::directory_iterator(folder.path))
    CHECK(file.file_size() <= node::journal::file_bytes);
  const auto all = read_all(kept);
  REQUIRE(all.size() > 900);
  CHECK(all.back().number == 2500);
  CHECK(all.front().number == 2501 - all.size());
}

TEST_CASE("a journal that cannot be written keeps its entries in memory") {
  node::journal kept("/dev/null/journal");
  kept.add(event_with("one"), 1);
  CHECK(read_all(kept).size() == 1);
}
