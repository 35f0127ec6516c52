#include "actors/peer/watch_book.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <random>

using namespace holdfast;

namespace {

/// A watcher that watches again after every answer, an actor on another member, and the frames between them.
struct watch_rig {
  peer::watch_book here;
  peer::watch_book there;
  peer::watched_actor actor{1, 0, false, {}};
  std::uint64_t run = 4;
  std::deque<std::string> questions;
  std::deque<std::string> answers;
  std::vector<msg::remote_down> told;
  int lost = 0;

  watch_rig() { CHECK(here.watch({"cluster", "b", "replay", {}}).empty()); }

  void take(const std::vector<peer::watch_end>& ends) {
    for (const auto& end : ends) {
      if (end.down.how == msg::down_how::node_lost)
        ++lost;
      else
        told.push_back(end.down);
      REQUIRE(here.watch({end.watcher, end.down.member, end.down.actor, end.down.next}).empty());
    }
  }
  void tick() {
    for (const auto& [to, question] : here.questions())
      questions.push_back(encode_watch(question));
    take(here.tick(10));
    REQUIRE(there.tick(10).empty());
  }
  void pass_question() {
    if (questions.empty())
      return;
    answers.push_back(
        encode_watch(there.answer("a", *peer::decode_watch_question(questions.front()), run, actor)));
    questions.pop_front();
  }
  void pass_answer() {
    if (answers.empty())
      return;
    const auto answer = *peer::decode_watch_answer(answers.front());
    answers.pop_front();
    take(here.take("b", answer));
  }
  void round() {
    tick();
    pass_question();
    pass_answer();
  }
};

} // namespace

TEST_CASE("a watched actor dies 1,000 times while the link is cut at random: every life's end is told once") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    INFO("seed ", seed);
    std::mt19937 dice(seed);
    watch_rig rig;
    rig.round();
    bool cut = false;
    while (rig.actor.ended < 1000) {
      const auto what = dice() % 100;
      if (what < 2)
        cut = !cut;
      else if (what < 12)
        ++(rig.actor.ended < rig.actor.born ? rig.actor.ended : rig.actor.born);
      else if (what < 40)
        rig.tick();
      else if (what < 70)
        rig.pass_question();
      else
        rig.pass_answer();
      if (cut) {
        rig.questions.clear();
        rig.answers.clear();
      }
    }
    rig.questions.clear();
    for (int rounds = 0; rounds < 3000; ++rounds) {
      rig.round();
      rig.pass_answer();
    }
    CHECK(rig.lost > 10);
    REQUIRE(rig.told.size() == 1000);
    for (std::uint64_t life = 1; life <= 1000; ++life)
      REQUIRE(rig.told[life - 1].life == msg::actor_life{4, life});
  }
}

TEST_CASE("a watch tells a failure, a new daemon and an unknown name apart, and shows on both sides while it "
          "lasts") {
  watch_rig rig;
  rig.round();
  CHECK(rig.here.lists().at("cluster").watches == std::vector<std::string>{"replay@b"});
  CHECK(rig.there.lists().at("replay").watched_by == std::vector<std::string>{"cluster@a"});
  rig.run = 5;
  rig.round();
  CHECK(rig.told.back().life == msg::actor_life{4, 1});
  CHECK(rig.told.back().next == msg::actor_life{5, 1});
  rig.actor = {1, 1, true, "it threw\n"};
  rig.round();
  CHECK(rig.told.back().how == msg::down_how::failed);
  CHECK(rig.told.back().reason == "it threw?");
  const auto question = rig.here.questions().at(0).second;
  const auto unknown = rig.there.answer("a", question, 5, std::nullopt);
  CHECK(rig.here.take("c", unknown).empty()); // a member speaks for its own actors alone
  CHECK(rig.here.take("b", unknown).at(0).down.how == msg::down_how::no_such_actor);
  for (int ticks = 0; ticks < 11; ++ticks)
    rig.tick();
  CHECK((rig.here.empty() && rig.there.empty()));
}

TEST_CASE("a member is watched 64 times at most, and takes no more room for its own watches") {
  peer::watch_book book;
  for (int number = 0; number < 100; ++number) {
    const auto name = std::to_string(number);
    CHECK(book.watch({"cluster", "b", name, {}}).size() == (number < 64 ? 0 : 1));
    CHECK_FALSE(book.answer("b", {1, name, "replay", {}}, 1, peer::watched_actor{1, 0, false, {}}).how);
  }
  CHECK(book.lists().at("replay").watched_by.size() == 64);
  CHECK(book.lose("b", "refused").size() == 64);
}
