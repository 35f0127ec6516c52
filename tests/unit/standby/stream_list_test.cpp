// Consumers of the log: who gets what, and what a slow one costs. Requirements: PRE-03, SYN-15.
#include "actors/standby/streams/stream_window.hpp"
#include "stream_fakes.hpp"
#include "tests/unit/timing.hpp"

#include <doctest/doctest.h>

namespace holdfast::standby {

using stream_test::source;

namespace {

msg::stream::hello backup_at(std::uint64_t last) {
  msg::stream::hello out;
  out.purpose = msg::stream_purpose::backup;
  out.last = last;
  out.chain = static_cast<std::uint32_t>(last);
  return out;
}

msg::stream::hello standby_hello(const std::string& node) {
  msg::stream::hello out;
  out.node = node;
  out.ha_id = "pair";
  return out;
}

std::uint64_t sent_bytes(const msg::stream::entries& some) {
  std::uint64_t out = 0;
  for (const auto& one : some.what)
    out += one.payload->size();
  return out;
}

} // namespace

TEST_CASE("PRE-03 a backup gets what it lacks, hears of the end, and then gets each new entry") {
  source from(false);
  from.write({"one", "two"});
  const auto to = from.connect(backup_at(1));
  const auto welcome = from.expect<msg::stream::welcome>(to);
  CHECK(welcome.node == "active");
  CHECK_FALSE(welcome.counted);
  const auto rest = from.expect<msg::stream::entries>(to);
  CHECK(rest.first == 2);
  REQUIRE(rest.what.size() == 1);
  CHECK(*rest.what.front().payload == "two");
  CHECK(rest.chain == 2);
  CHECK(from.expect<msg::stream::live>(to).index == 2);
  from.say(to, msg::stream::ack{{}, 2, 2, 2});
  from.write({"three"});
  CHECK(from.expect<msg::stream::entries>(to).first == 3);
}

TEST_CASE("who is behind the log gets a base, then the entries after it") {
  source from(false);
  from.log.first = 10;
  from.log.base = std::string(300'000, 'b');
  from.write({"ten"});
  const auto to = from.connect(backup_at(3));
  from.expect<msg::stream::welcome>(to);
  const auto base = from.expect<msg::stream::base>(to);
  CHECK(base.index == 9);
  std::string file;
  while (file.size() < base.file_bytes) {
    const auto piece = from.expect<msg::stream::piece>(to);
    CHECK(piece.offset == file.size());
    file += piece.bytes;
  }
  CHECK(file == from.log.base);
  CHECK(from.expect<msg::stream::entries>(to).first == 10);
}

TEST_CASE("a node follows only when it is registered with the key that it has proven") {
  source from(true);
  from.write({"one"});
  from.enlist("passive", "its key");
  for (const std::string key : {"", "another key"}) {
    const auto refused = from.connect(standby_hello("passive"), key);
    CHECK(from.expect<msg::stream::bye>(refused).code == msg::bye_code::removed);
  }
  CHECK(from.expect<msg::stream::welcome>(from.connect(standby_hello("passive"), "its key")).counted);
}

TEST_CASE("SYN-05 a passive node hands its log to no standby, which may have more than it has") {
  source from(true);
  from.write({"one"});
  from.enlist("passive", "key");
  from.on_loop([&] { from.facts.role.role = msg::standby_role::passive; });
  const auto refused = from.connect(standby_hello("passive"), "key");
  CHECK(from.expect<msg::stream::bye>(refused).code == msg::bye_code::stopping);
  from.on_loop([&] { from.facts.role.role = msg::standby_role::yielded; });
  from.expect<msg::stream::welcome>(from.connect(standby_hello("passive"), "key"));
}

TEST_CASE("SYN-15 at most 8 MiB are on their way to a standby that acknowledges nothing") {
  source from(true);
  from.write(std::vector<std::string>(20, std::string(1 << 20, 'x')));
  from.enlist("passive", "key");
  const auto to = from.connect(standby_hello("passive"), "key");
  from.expect<msg::stream::welcome>(to);
  std::uint64_t bytes = 0;
  std::uint64_t last = 0;
  const auto take_all = [&](std::uint64_t expected) {
    const auto next = [&] {
      return from.loop.run(to->next(bytes < expected ? timing::deadline : std::chrono::seconds(1)));
    };
    for (auto frame = next(); frame; frame = next()) {
      const auto* some = std::get_if<msg::stream::entries>(&*frame);
      if (some == nullptr)
        continue;
      bytes += sent_bytes(*some);
      last = some->first + some->what.size() - 1;
    }
  };
  take_all(msg::most_unacked_bytes);
  CHECK(bytes == msg::most_unacked_bytes);
  from.say(to, msg::stream::ack{{}, last, last, last});
  take_all(2 * msg::most_unacked_bytes);
  CHECK(bytes == 2 * msg::most_unacked_bytes);
}

TEST_CASE("PRE-03 a backup that acknowledges nothing costs one short read of the log; each ack allows more") {
  source from(false);
  from.write(std::vector<std::string>(2000, std::string(1000, 'x')));
  const auto to = from.connect(backup_at(0));
  from.expect<msg::stream::welcome>(to);
  const auto first = from.expect<msg::stream::entries>(to);
  CHECK(sent_bytes(first) < 20'000);
  REQUIRE_FALSE(from.loop.run(to->next(std::chrono::seconds(1))).has_value());
  CHECK(from.reads == 1);
  const std::uint64_t last = first.what.size();
  from.say(to, msg::stream::ack{{}, last, last, last});
  CHECK(sent_bytes(from.expect<msg::stream::entries>(to)) > 200'000);
  from.expect<msg::stream::entries>(to);
  CHECK(from.reads == 3);
}

TEST_CASE(
    "PRE-03 a consumer that stops acknowledging gets a bounded number of frames, however small they are") {
  stream_window window;
  std::uint64_t last = 0;
  const auto fill = [&] {
    std::size_t frames = 0;
    for (; window.has_credit(); ++frames)
      window.sent(++last, 1);
    return frames;
  };
  for (const std::size_t expected : {1U, 2U, 4U, 8U, 16U, 32U, 32U}) {
    CHECK(fill() == expected);
    window.acked(last);
  }
}

TEST_CASE("a standby is in sync once it has acknowledged the end, and content is asked of it") {
  source from(true);
  from.write({"one"});
  from.enlist("passive", "key");
  const auto to = from.connect(standby_hello("passive"), "key");
  from.expect<msg::stream::welcome>(to);
  from.expect<msg::stream::entries>(to);
  const auto end = from.expect<msg::stream::live>(to).index;
  const auto state = [&] {
    auto out = msg::sync_state::connecting;
    from.on_loop([&] { out = from.facts.streams.at("passive").state; });
    return out;
  };
  CHECK(state() == msg::sync_state::syncing);
  from.say(to, msg::stream::ack{{}, end, end, end});
  CHECK(runtime::loop_fixture::eventually([&] { return state() == msg::sync_state::in_sync; }));

  const msg::blob wanted{{}, 5};
  const std::set<std::string> both{"passive", "gone"};
  auto held = boost::asio::co_spawn(from.loop.io, from.streams->fetch(wanted, both, timing::deadline),
                                    boost::asio::use_future);
  CHECK(from.expect<msg::stream::fetch>(to).what == wanted);
  from.say(to, msg::stream::held{wanted.id});
  CHECK(held.get() == std::set<std::string>{"passive"});
  CHECK(from.loop.run(from.streams->fetch(wanted, both, std::chrono::milliseconds(50))).empty());
}

TEST_CASE(
    "SYN-16 a standby gets what a sync added without a read of the log, and what was not told by a read") {
  source from(true);
  from.write({"one"});
  from.enlist("passive", "key");
  const auto to = from.connect(standby_hello("passive"), "key");
  from.expect<msg::stream::welcome>(to);
  from.expect<msg::stream::entries>(to);
  from.expect<msg::stream::live>(to);
  const auto before = from.reads;
  from.write({"two", "three"}, true);
  const auto told = from.expect<msg::stream::entries>(to);
  CHECK(told.first == 2);
  CHECK(told.what.size() == 2);
  CHECK(told.chain == 3);
  CHECK(from.reads == before);

  from.on_loop([&] { from.log.payloads.emplace_back("four"); });
  from.write({"five"}, true);
  const auto both = from.expect<msg::stream::entries>(to);
  CHECK(both.first == 4);
  CHECK(both.what.size() == 2);
  from.write({std::string(std::size_t{1} << 20, 'x')}, true); // too much to keep
  CHECK(from.expect<msg::stream::entries>(to).first == 6);
  CHECK(from.reads == before + 2);
}

TEST_CASE("a refusal ends every stream with its reason, and the next one too") {
  source from(false);
  from.write({"one"});
  const auto to = from.connect(backup_at(1));
  from.expect<msg::stream::welcome>(to);
  from.expect<msg::stream::live>(to);
  from.on_loop([&] { from.streams->refuse_all(msg::bye_code::fenced, "another node was promoted"); });
  CHECK(from.expect<msg::stream::bye>(to).text == "another node was promoted");
  CHECK(from.expect<msg::stream::bye>(from.connect(backup_at(1))).code == msg::bye_code::fenced);
  CHECK(runtime::loop_fixture::eventually([&] {
    bool both = false;
    from.on_loop([&] { both = from.ended == 2; });
    return both;
  }));
  from.on_loop([&] { from.streams->admit(); });
  from.expect<msg::stream::welcome>(from.connect(backup_at(1)));
}

} // namespace holdfast::standby
