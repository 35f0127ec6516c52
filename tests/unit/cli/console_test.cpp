// The pure parts of the console: the verdict, conditions, the journal's order, a write's steps, keys, sizes, time.
#include "tests/unit/cli/console_lines.hpp"
#include "tools/client/documents/document.hpp"
#include "tools/console/condition.hpp"
#include "tools/console/keys.hpp"
#include "tools/console/screens/write_steps.hpp"
#include "tools/console/write_path.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

namespace holdfast::cli::console::test {

namespace {

std::string finding_of(const std::string& teller, const std::string& severity, int ended = 0) {
  return told("finding", teller,
              fmt::format(R"("Rule":"disk-full","Severity":"{}","Member":"c","What":"w","Ended":{})",
                          severity, ended));
}

bool holds_on(const model& seen, const char* source) {
  return condition{source}.unmet(seen).empty();
}

wish type(console_state& state, const model& seen, const std::vector<int>& keys) {
  wish last;
  for (const int key : keys)
    last = press(state, seen, key, 80, 24);
  return last;
}

/// b forwards a write to a, and c's clock is an hour ahead.
std::vector<std::string> marks_with_sync(int on_b_us, int on_c_us) {
  std::vector<std::string> out;
  const auto mark = [&out](const std::string& node, const char* step, std::int64_t at_us,
                           const char* peer = "") {
    const std::int64_t offset_us = node == "c" ? 3'600'000'000 : 0;
    out.push_back(told("mark", node,
                       fmt::format(R"("Id":3,"Index":9,"Step":"{}","Peer":"{}","AtUs":{},"ClockOffsetUs":{})",
                                   step, peer, at_us + offset_us, offset_us)));
  };
  mark("b", "request read", 0);
  mark("b", "sent on", 10);
  mark("a", "received", 100);
  mark("a", "proposed", 150);
  mark("a", "synced", 600);
  for (const auto& [node, sync_us] : {std::pair{"b", on_b_us}, std::pair{"c", on_c_us}}) {
    mark("a", "sent", 160, node);
    mark(node, "received", 140); // before it was sent: the clocks are not exact
    mark(node, "synced", 200 + sync_us);
    mark(node, "told", 210 + sync_us);
    mark("a", "heard", 300 + sync_us, node);
  }
  const int vote_us = 300 + std::min(on_b_us, on_c_us);
  mark("a", "committed", vote_us + 10);
  mark("a", "applied", vote_us + 50);
  mark("a", "answered", vote_us + 60);
  mark("b", "answered", vote_us + 200);
  return out;
}

} // namespace

TEST_CASE("C-23 status: 0 well, 1 a finding or a silent member, 2 nothing is written") {
  auto seen = well_cluster();
  CHECK(judge(seen).exit_code() == 0);
  CHECK(judge(seen).may_fail == 1);
  feed_lines(seen, {finding_of("a", "note")});
  CHECK(judge(seen).exit_code() == 0);
  feed_lines(seen, {finding_of("b", "warning"), finding_of("c", "warning")});
  CHECK(judge(seen).findings.size() == 1);
  CHECK(judge(seen).exit_code() == 1);
  feed_lines(seen, {finding_of("b", "warning", 5), finding_of("a", "note", 5)});
  feed_lines(seen, gone("c"));
  CHECK(judge(seen).findings.empty()); // what c told is void
  CHECK(judge(seen).exit_code() == 1);
  CHECK(judge(seen).may_fail == 0);
  feed_lines(seen, gone("b")); // a has not noticed yet
  CHECK(judge(seen).stands == "no quorum");
  CHECK(judge(seen).exit_code() == 2);
}

TEST_CASE("C-23 the standby of a pair does not claim that nothing is written") {
  model seen;
  feed_lines(
      seen, {told("hello", "a"), told("node", "a", R"("Role":"follower","Voters":0)"), told("sampled", "a")});
  CHECK(judge(seen).exit_code() == 0);
  CHECK(plain_text(draw_status(seen, 80), true).find("standby of a pair") != std::string::npos);
}

TEST_CASE("C-23 a member that sends nothing any more does not answer, although nobody calls it away") {
  auto seen = well_cluster();
  for (int second = 2; second < 7; ++second)
    feed_lines(seen, sample_of("a", second * 1000));
  CHECK(judge(seen).answering == 1);
  CHECK(seen.silence(*seen.find("b")) == "no data received");
}

TEST_CASE("C-23 a member is away since the others miss it, also when the stream began later") {
  model seen;
  feed_lines(seen, {hello_of("a")});
  feed_lines(seen, sample_of("a", 60'000));
  feed_lines(seen, {told("away", "c", R"("Away":true,"SinceMs":60000)"), gone("c").back()});
  const auto says = [&seen](const char* words) {
    return plain_text(draw_status(seen, 120), true).find(words) != std::string::npos;
  };
  CHECK(says("unreachable for 0s"));
  auto sample = sample_of("a", 60'000);
  sample.insert(sample.end() - 1, told("link", "a", R"("Peer":"c","Up":false,"SilentMs":3000)", 60'000));
  feed_lines(seen, sample);
  CHECK(says("unreachable for 3s"));
  // A leader counts only from its election on.
  feed_lines(seen, {told("finding", "a",
                         R"("Rule":"member-away","Severity":"error","Member":"c","Since":20000,"Ended":0)",
                         60'000)});
  CHECK(says("unreachable for 40s"));
}

TEST_CASE("C-23 --until holds when it does on all members, and says where it does not") {
  auto seen = well_cluster();
  for (const char* source :
       {"node.Applied == node.Commit", "node.Applied>=7&&node.Applied<8", "cluster.Active == 'a'",
        R"(node.Active || node.Role == "follower")", "!(node.Term > 2) && node.Term != 1",
        "true || false && false", "actor.vip.State == 'idle'", "cluster.Writable"})
    CHECK_MESSAGE(holds_on(seen, source), source);
  for (const char* source : {"node.Active", "node.Aplied != 1", "node.Term == '2'", "node.Term < 2", "0"})
    CHECK_MESSAGE(!holds_on(seen, source), source);
  feed_lines(seen, sample_of("b", 1000, 5));
  CHECK(condition{"node.Applied == 7"}.unmet(seen) == "on b, node.Applied is 5");
  feed_lines(seen, gone("b"));
  CHECK_FALSE(holds_on(seen, "node.Applied == 7"));
  CHECK(holds_on(seen, "node.Away || node.Applied == 7"));
  model early;
  feed_lines(early, {hello_of("a"), told("done", "a", R"("Id":1)")});
  CHECK_FALSE(holds_on(early, "node.Away || node.Applied == 7")); // who has not had the time is not away
  for (const std::string& source : {std::string{},
                                    {"node.Term = 2"},
                                    {"Term == 2"},
                                    {"(true"},
                                    {"'open"},
                                    {"cluster.Nothing"},
                                    {"1 < 2 < 3"},
                                    std::string(100'000, '(')})
    CHECK_THROWS_AS(condition{source}, failure);
}

TEST_CASE("C-23 the journal has one order however its entries come, and each entry once") {
  std::vector<std::string> entries;
  for (const char* node : {"a", "b", "c"}) {
    for (int entry = 1; entry <= 20; ++entry)
      entries.insert(entries.end(), 2,
                     told("journal", node, fmt::format(R"("Entry":{},"AtMs":{})", entry, entry / 3)));
  }
  std::set<std::vector<merged_journal::place>> orders;
  std::mt19937 chance{1};
  for (int round = 0; round < 5; ++round) {
    std::shuffle(entries.begin(), entries.end(), chance);
    auto seen = well_cluster();
    feed_lines(seen, entries);
    std::vector<merged_journal::place> order;
    for (const auto& [place, entry] : seen.journal().entries())
      order.push_back(place);
    CHECK(order.size() == 60);
    orders.insert(order);
  }
  CHECK(orders.size() == 1);
}

TEST_CASE("C-23 the steps that a write waited for add up to its time, and the slowest is named") {
  const auto text_of = [](int on_b_us, int on_c_us) {
    auto seen = well_cluster();
    feed_lines(seen, marks_with_sync(on_b_us, on_c_us));
    const auto path = join_marks(seen.marks_of(9));
    CHECK(path.took_us == 500 + std::min(on_b_us, on_c_us));
    CHECK(std::all_of(path.steps.begin(), path.steps.end(),
                      [](const write_step& one) { return one.took_us >= 0; }));
    return plain_text(write_steps(seen, 9, 100), true);
  };
  CHECK(text_of(40'000, 40'000).find(", 40.04 ms\n") != std::string::npos);
  CHECK(text_of(1000, 40'000)
            .find("slowest step: sync on c, 40.04 ms; the response did not wait for it\n"
                  " slowest blocking step: sync on b, 1.04 ms\n") != std::string::npos);
}

TEST_CASE("C-23 a control asks first, says what will happen, and carries its reason") {
  const auto seen = well_cluster();
  console_state state;
  CHECK(type(state, seen, {'2', key_down, 'k'}).what == wish::kind::nothing);
  CHECK(state.question.starts_with("Kill vip on a?"));
  CHECK(state.question.ends_with("gives up the active role; b or c can take it."));
  CHECK(type(state, seen, {key_enter}).what == wish::kind::nothing); // y alone is consent
  CHECK(state.asks == asking::nothing);
  CHECK(type(state, seen, {'z', 'y', 'x', key_escape, key_enter}).what == wish::kind::nothing);
  const auto done = type(state, seen, {'k', 'y', 'o', 'k', 'k', key_erase, key_enter});
  CHECK(done.what == wish::kind::change);
  CHECK(done.change.verb + " " + done.change.actor + " " + done.change.member + " " + done.change.why ==
        "kill vip a ok");
  CHECK(type(state, seen, {'1', key_end, 'h', 'y'}).change.member == "c");
}

TEST_CASE("C-23 sorted rows keep their places once the cursor moves") {
  auto seen = well_cluster();
  console_state state;
  type(state, seen, {'2', 's', 's', 's', 's'});
  const auto first = [&] { return shown_list({seen, judge(seen), 80}, state).rows.front().key; };
  CHECK(first() == "b vip");
  type(state, seen, {key_down});
  feed_lines(seen, sample_of("b", 1000, 1));
  CHECK(first() == "b vip");
  type(state, seen, {'S', 'S'});
  CHECK(first() == "a vip");
}

TEST_CASE("C-23 any keys at any size: the screen fits, and a console that may not change anything does not") {
  const std::vector<int> keys{
      '1', '2',       '3',       '4',        '5',        '6',      '7',     'k',    'z',          'r', 'h',
      't', 'y',       'y',       'y',        's',        'S',      'T',     'm',    '?',          '/', 0xc3,
      7,   key_enter, key_enter, key_escape, key_escape, key_down, key_end, key_up, key_page_down};
  std::mt19937 chance{17};
  for (const std::string mode : {"may", "read-only", "no superuser", "replay", "paused"}) {
    auto seen = well_cluster(mode != "no superuser", std::string(250, 'n') + "\\u001b[2J\\u6f22");
    feed_lines(seen, marks_with_sync(1000, 2000));
    feed_lines(seen,
               {finding_of("a", "error"), told("write", "b", R"("Index":9,"TookUs":1e300,"AtUs":-1e300)"),
                told("journal", "a", R"("Entry":1,"AtMs":1e18,"Text":"\u0007")")});
    console_state state;
    state.read_only = mode == "read-only";
    state.replays = mode == "replay";
    state.paused = mode == "paused";
    int changes = 0;
    int misfits = 0;
    for (int turn = 0; turn < 1500; ++turn) {
      const int width = static_cast<int>(chance() % 130);
      const int height = static_cast<int>(chance() % 30);
      const auto what = press(state, seen, keys[chance() % keys.size()], width, height).what;
      changes += what == wish::kind::change || what == wish::kind::probe ? 1 : 0;
      if (mode != "may")
        continue;
      const auto drawn = draw(seen, state, width, height);
      const auto words = plain_text(drawn, false);
      misfits +=
          std::ssize(drawn) != height ||
          std::any_of(drawn.begin(), drawn.end(),
                      [width](const text_line& one) { return one.cells() != width; }) ||
          std::any_of(words.begin(), words.end(), [](char c) { return c >= 0 && c < ' ' && c != '\n'; });
    }
    CHECK_MESSAGE((changes > 0) == (mode == "may"), mode);
    CHECK(misfits == 0);
  }
}

TEST_CASE("C-23 each moment of the past gives the screen that it gave then, and memory is bounded") {
  timeline past{1'100'000};
  const auto add = [&past](const std::string& json) { past.add({json, line::parse(json)}); };
  const auto text_of = [](const model& seen) { return plain_text(draw(seen, {}, 120, 40), false); };
  add(hello_of("a"));
  std::map<std::int64_t, std::string> then;
  for (int second = 1; second <= 600; ++second) {
    for (const char* node : {"a", "b", "c"}) {
      for (const auto& one : sample_of(node, 1000 + second * 1000))
        add(one + std::string(100, ' '));
    }
    if (second % 97 == 0)
      then[past.latest().elapsed_ms()] = text_of(past.latest());
  }
  CHECK(past.first_ms() > 0);
  CHECK(past.first_ms() < 400'000);
  for (const auto& [moment_ms, words] : then)
    CHECK((moment_ms < past.first_ms() || text_of(past.at(moment_ms + 500)) == words));
}

} // namespace holdfast::cli::console::test
