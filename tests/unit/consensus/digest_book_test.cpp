#include "actors/consensus/digest_book.hpp"

#include <doctest/doctest.h>

#include <cstdlib>

using namespace holdfast;
using namespace std::chrono_literals;

TEST_CASE("a digest survives the trip, begins as version 1 did, and says nothing when it is cut short") {
  msg::digest_frame frame{
      {true, true, 1, 2, 3, 4, 5, std::string(32, 'v'), "R12", true, 6, true, "drain", 7, false, false, 0, {}, {}},
      {8, 9, 10, 11}};
  const auto bytes = msg::encode_digest(frame);
  CHECK(bytes.size() <= 256);
  CHECK(msg::decode_digest(bytes) == frame);
  CHECK(msg::decode_digest(bytes + "later") == frame);
  CHECK((bytes[0] != 0 && (bytes[1] & 1) == 1));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(msg::decode_digest(bytes.substr(0, size)));
  CHECK_FALSE(msg::decode_digest(std::string{"\0\1", 2}));
  const auto old = msg::decode_digest("\1\1")->digest;
  CHECK((old.fit && old.fit_alone));
  frame.digest.version = "\x1b[2J";
  CHECK_FALSE(msg::decode_digest(msg::encode_digest(frame)));
}

TEST_CASE("the shortest exchange gives the other member's clock, also after either was set") {
  const auto here = *raft::parse_node_id("11111111-2222-4333-8444-555555555555");
  const auto there = *raft::parse_node_id("22222222-2222-4333-8444-555555555555");
  consensus::digest_book own;
  consensus::digest_book other;
  raft::instant now{5'000'000};
  std::int64_t ahead = 90'000'000;
  const auto wall = [&] { return now.us + 1'700'000'000'000'000; };
  const auto exchange = [&](raft::duration forth, raft::duration back) {
    const auto its = [&] { return now + 1h; }; // its steady clock
    const auto question = own.clocks_for(there, now, wall());
    now = now + forth;
    other.take(here, {{}, question}, its());
    now = now + 300ms;
    const auto answer = other.clocks_for(here, its(), wall() + ahead);
    now = now + back;
    own.take(there, {{}, answer}, now);
    return own.rows(now, wall()).at(0);
  };
  exchange(80ms, 1ms);
  exchange(100us, 300us);
  auto row = exchange(1ms, 50ms);
  CHECK(row.id == to_string(there));
  CHECK(row.clock_error_us == 200);
  CHECK(std::abs(row.clock_offset_us - ahead) <= 200);
  CHECK(own.rows(now, wall() + 7000).at(0).clock_offset_us == row.clock_offset_us - 7000);
  ahead = -3'000'000;
  row = exchange(2ms, 2ms);
  CHECK(row.clock_offset_us == ahead);
  for (int round = 0; round < 64; ++round)
    row = exchange(5ms, 5ms);
  CHECK(row.clock_error_us == 5000);
  CHECK(own.of(there, now + 1999ms) != nullptr);
  CHECK(own.of(there, now + 2s) == nullptr);
  CHECK(own.rows(now + 2s, wall()).empty());
}

TEST_CASE("a digest has propagated when every member that is heard has echoed it") {
  const auto quick = *raft::parse_node_id("11111111-2222-4333-8444-555555555555");
  const auto slow = *raft::parse_node_id("22222222-2222-4333-8444-555555555555");
  const raft::instant earlier{4'000'000};
  const auto sent = earlier + 1s;
  consensus::digest_book book;
  const auto echo = [&](raft::node_id from, raft::instant stamp, raft::instant now) {
    msg::digest_frame frame;
    frame.clocks.echo_us = static_cast<std::uint64_t>(stamp.us);
    book.take(from, frame, now);
  };
  echo(slow, earlier, earlier);
  echo(quick, sent, sent + 1ms);
  CHECK_FALSE(book.has_propagated(sent, sent + 1ms));

  SUBCASE("the last echo arrives") {
    echo(slow, sent, sent + 2ms);
    CHECK(book.has_propagated(sent, sent + 2ms));
  }
  SUBCASE("a member falls silent") {
    CHECK_FALSE(book.has_propagated(sent, sent + 999ms));
    CHECK(book.has_propagated(sent, sent + 1s));
  }
  SUBCASE("a member sends but does not receive") {
    echo(slow, earlier, sent + 1s);
    CHECK_FALSE(book.has_propagated(sent, sent + 1999ms));
    CHECK(book.has_propagated(sent, sent + 2s));
  }
  SUBCASE("a member echoes the clock of a previous boot") {
    echo(slow, sent + 1h, sent + 2ms);
    CHECK_FALSE(book.has_propagated(sent, sent + 2ms));
  }
  SUBCASE("a member runs release 0.1.0") {
    book.take(slow, *msg::decode_digest("\1\1"), sent + 2ms);
    CHECK(book.has_propagated(sent, sent + 2ms));
  }
}
