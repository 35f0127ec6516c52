// The console's stream while members come and go, against sockets and a clock of the test's own.
#include "tests/unit/cli/console_lines.hpp"
#include "tools/console/feed.hpp"
#include "tools/console/verdict.hpp"

#include <doctest/doctest.h>

namespace holdfast::cli::console::test {

namespace {

using std::chrono::milliseconds;

struct played_sockets final : socket_set {
  std::vector<std::string> dialled; ///< the number of a socket is its place here, from 1
  std::map<int, std::vector<std::string>> sent;
  std::set<int> closed;
  std::deque<socket_event> events;
  milliseconds clock{0};

  int open(const socket_target& target) override {
    dialled.push_back(target.endpoint);
    return static_cast<int>(dialled.size());
  }
  void send(int socket, const std::string& message) override { sent[socket].push_back(message); }
  void close(int socket) override { closed.insert(socket); }
  std::optional<socket_event> next(milliseconds limit) override {
    if (events.empty()) {
      clock += limit;
      return std::nullopt;
    }
    const auto out = events.front();
    events.pop_front();
    return out;
  }
  milliseconds now() const override { return clock; }
};

struct fed_cluster {
  played_sockets sockets;
  model seen;
  int log_ins = 0;
  feed lines{sockets,
             {{{"a", "a", "https://a:1", "", ""}, {"b", "b", "https://b:1", "", ""}},
              {{"watch", R"("EveryMs":1000)"}},
              milliseconds{1000},
              [](const member_address& to, bool alone) {
                return socket_target{to.url + (alone ? " alone" : ""), {}, "", {}};
              },
              [this] { return ++log_ins > 0; }}};

  void pass(int ms) {
    const auto end = sockets.clock + milliseconds{ms};
    while (const auto one = lines.next(end - sockets.clock))
      seen.apply(one->told);
  }
  void says(int socket, const std::vector<std::string>& messages) {
    for (const auto& one : messages)
      sockets.events.push_back({socket, false, one, 0});
    pass(1);
  }
  void ends(int socket, unsigned status = 0) {
    sockets.events.push_back({socket, true, "refused", status});
    pass(1);
  }
  void begins(int socket, const std::string& relay) {
    says(socket, {hello_of(relay), "[\"no object\"", told("weather", relay)});
    for (const char* node : {"a", "b", "c"})
      says(socket, sample_of(node));
    says(socket, {told("done", relay, R"("Id":1)")});
  }
};

} // namespace

TEST_CASE("C-23 the stream goes on at the next member when the relay ends or falls silent, and for ever") {
  fed_cluster at;
  at.begins(1, "a");
  CHECK(at.lines.settled());
  at.ends(1);
  CHECK(at.seen.lost() == "https://a:1: refused");
  CHECK(at.sockets.dialled.back() == "https://b:1");
  CHECK(at.sockets.sent[2] == std::vector<std::string>{R"({"Do":"watch","Id":1,"EveryMs":1000})"});
  at.begins(2, "b");
  CHECK(judge(at.seen).answering == 3);
  at.pass(2900);
  CHECK(at.sockets.dialled.size() == 2);
  at.pass(200);
  CHECK(at.sockets.dialled.back() == "https://c:1"); // of which hello has told
  at.ends(3);
  at.ends(4);
  CHECK(at.sockets.dialled.size() == 4); // all were tried: a pause
  at.pass(1100);
  CHECK(at.sockets.dialled.size() == 5);
}

TEST_CASE("C-23 a member that the relay calls away is dialled directly, and tells of itself alone") {
  fed_cluster at;
  at.begins(1, "a");
  at.says(1, {told("away", "c", R"("Away":true)")});
  CHECK(at.sockets.dialled.back() == "https://c:1 alone");
  CHECK_FALSE(at.lines.settled());
  at.says(2, {hello_of("c")});
  at.says(2, sample_of("c"));
  at.says(2, sample_of("b", 1000, 99));
  at.says(2, {told("done", "c", R"("Id":1)")});
  CHECK(at.lines.settled());
  CHECK(at.seen.find("c")->direct);
  CHECK(at.seen.hello().text("Node") == "a");
  CHECK(at.seen.find("b")->node->whole("Applied") == 7);
  CHECK(judge(at.seen).answering == 3);
  at.ends(2);
  CHECK(at.seen.silence(*at.seen.find("c")) == "refused");
  at.pass(1100);
  CHECK(at.sockets.dialled.size() == 3);
  at.says(1, {told("away", "c", R"("Away":false)")});
  CHECK(at.sockets.closed.contains(3));
  CHECK_FALSE(at.seen.find("c")->direct);
}

TEST_CASE("C-23 a token that has ended is replaced once; then the refusal ends the console") {
  fed_cluster at;
  at.ends(1, 403);
  at.ends(2, 403);
  CHECK(at.log_ins == 1);
  at.ends(3, 403);
  CHECK_THROWS_AS(at.ends(4, 403), failure);
  fed_cluster old;
  old.ends(1, 404);
  CHECK_THROWS_WITH(old.ends(2), doctest::Contains("its version has no console"));
}

} // namespace holdfast::cli::console::test
