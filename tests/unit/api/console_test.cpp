// The pure parts of the console's stream: commands, what a slow client is sent, and the writes that are remembered.
// Requirements: LOG-05.
#include "actors/api/console/console_command.hpp"
#include "actors/api/console/console_outlet.hpp"
#include "actors/serving/write_book.hpp"
#include "actors/runtime/message_recorder.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::api;
using namespace std::chrono_literals;

namespace {

struct counting_socket final : net::websocket {
  boost::asio::awaitable<std::optional<std::string>> receive() override { co_return std::nullopt; }
  bool send(std::string text) override {
    sent.push_back(std::move(text));
    return true;
  }
  [[nodiscard]] std::size_t unsent() const override { return waiting; }
  void close(std::string_view) override {}

  std::vector<std::string> sent;
  std::size_t waiting = 0;
};

} // namespace

TEST_CASE("console: a command has its defaults, and one beyond a bound is refused with its Id") {
  const auto trace = parse_console_command(R"({"Do":"trace","Actor":"vip","Unknown":[1]})");
  REQUIRE(trace);
  CHECK((trace->count == 200 && trace->per_second == 100 && trace->span == 15s));
  for (const char* wrong :
       {R"("Do":"watch","EveryMs":249)", R"("Do":"watch","Kinds":[1])", R"("Do":"history","Last":5001)",
        R"("Do":"trace")", R"("Do":"trace","Slow":true,"Write":1)", R"("Do":"trace","Write":-1)",
        R"("Do":"trace","Actor":"vip","ForMs":300001)", R"("Do":7)"}) {
    const auto refused = parse_console_command(std::string(R"({"Id":4,)") + wrong + "}");
    REQUIRE_FALSE(refused);
    CHECK(refused.error().id == 4);
  }
  CHECK_FALSE(parse_console_command(R"({"Do":"watch","Sort":")" + std::string(9000, 'x') + "\"}"));
  CHECK_FALSE(parse_console_command(std::string(5000, '[')));
}

TEST_CASE("console: a client that does not read, or asks for too much, loses samples and is told how many") {
  const auto socket = std::make_shared<counting_socket>();
  console_outlet out(socket);
  const std::chrono::steady_clock::time_point now{1h};
  socket->waiting = 1 << 20;
  CHECK_FALSE(out.takes_sample());
  CHECK_FALSE(out.takes_own_sample(100, now));
  socket->waiting = 0;
  CHECK(out.takes_sample());
  REQUIRE(socket->sent.size() == 1);
  CHECK(kind_of_line(socket->sent[0]) == "gap");
  CHECK(socket->sent[0].ends_with(R"("Seq":1,"Dropped":2})"));
  std::size_t taken = 0;
  for (auto at = now; at < now + 60s; at += 250ms)
    taken += out.takes_own_sample(20'000, at) ? 20'000 : 0;
  CHECK(taken <= 62 * console_outlet::bytes_a_second);
  CHECK(taken >= 59 * console_outlet::bytes_a_second);
}

TEST_CASE("console: the slowest write of ten minutes is found with its steps after 100,000 others") {
  const auto directory = std::make_shared<runtime::actor_directory>();
  write_book book(directory);
  std::int64_t now = 1;
  const auto write = [&](std::uint64_t index, std::int64_t took) {
    directory->marks().add({index, index, now + took / 2, 0, runtime::write_step::synced});
    book.note({index, now, now + 1, now + took}, "PUT", "profiles/" + std::to_string(index), "anna");
    now += took;
  };
  for (std::uint64_t index = 1; index <= 40; ++index) // slower ones, long ago
    write(index, 9'000'000'000);
  now += std::chrono::nanoseconds(20min).count();
  write(41, 80'000'000);
  for (std::uint64_t index = 42; index < 100'042; ++index)
    write(index, 1'000'000 + static_cast<std::int64_t>(index % 977));
  const auto slowest = book.slowest(now);
  REQUIRE(slowest.size() == 32);
  CHECK(slowest.back()->path == "profiles/41");
  CHECK(directory->marks().of(41).empty());
  const auto steps = book.marks_of(41);
  REQUIRE(steps.size() == 4);
  CHECK(steps[2].step == runtime::write_step::synced);
  CHECK(book.marks_of(100'041).size() == 4);
  CHECK(book.slowest(now + std::chrono::nanoseconds(2h).count()).empty());
}

TEST_CASE("console: an actor's recorder keeps its last messages, their words and percentiles") {
  runtime::message_recorder recorder;
  const auto before = recorder.times().take();
  for (std::uint64_t number = 1; number <= 100; ++number) {
    recorder.begins(&recorder, number % 2, "api", static_cast<std::int64_t>(number));
    CHECK(recorder.now().number == number);
    recorder.handled(number < 99 ? 10'000 : 40'000'000);
  }
  CHECK(recorder.now().number == 0);
  REQUIRE(recorder.last().size() == 32);
  CHECK(recorder.last(98).front().took_ns == 40'000'000);
  CHECK(recorder.words() == decltype(recorder.words()){{1, 50}, {0, 50}});
  const auto p99 = runtime::time_histogram::percentile(before, recorder.times().take(), 99);
  CHECK((p99 >= 40'000 && p99 <= 50'000));
  CHECK(runtime::time_histogram::percentile(before, recorder.times().take(), 50) == 11);
}
