// The frames of a websocket without a socket: two ends, and bytes carried between them.
#include "net/http/websocket_frames.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace holdfast::net::test {
namespace {

using frames = websocket_frames;

/// Carries all that one end has to say to the other, in pieces of `piece` bytes.
void carry(frames& from, frames& to, std::size_t piece = frames::most_taken) {
  std::string out;
  do {
    out.clear();
    from.fill(out);
    for (std::size_t at = 0; at < out.size(); at += piece)
      to.take(std::string_view(out).substr(at, piece));
  } while (!out.empty());
}

std::string whole(frames& end) {
  std::string text;
  for (auto part = end.next_part(); part; part = end.next_part()) {
    CHECK(part->text.size() <= frames::part_bytes);
    text += part->text;
    if (part->last)
      break;
  }
  return text;
}

struct pair {
  frames client{frames::role::client, 1 << 20};
  frames server{frames::role::server, 1000};
};

/// A client's frame; a mask of zeros leaves the text readable.
std::string masked(char first, std::string_view text) {
  return std::string{first, static_cast<char>(0x80 | text.size()), 0, 0, 0, 0} + std::string(text);
}

} // namespace

TEST_CASE("messages of any length arrive whole, whatever the pieces they travel in") {
  for (const std::size_t size : {0, 1, 125, 126, 4096, 4097, 16 * 1024, 65'536, 300'000}) {
    for (const std::size_t piece : {1, 7, 4096}) {
      pair ends;
      const std::string text(size, 'x');
      ends.server.send(text, true);
      carry(ends.server, ends.client, piece);
      CHECK_FALSE(ends.server.sending());
      CHECK(whole(ends.client) == text);
      CHECK_FALSE(ends.client.next_part());
    }
  }
}

TEST_CASE("a message of up to 64 KiB is one frame, which simple clients take for the message") {
  frames server(frames::role::server, 1000);
  const std::string text(60'000, 'x');
  server.send(text, true);
  std::string all;
  for (std::string some; server.sending(); some.clear()) {
    server.fill(some);
    all += some;
  }
  CHECK(all == std::string("\x81\x7E\xEA\x60", 4) + text);
}

TEST_CASE("a message may be sent in parts, with pings in between") {
  pair ends;
  for (const std::string text : {"one ", "two ", ""}) {
    ends.server.send(text, text.empty());
    carry(ends.server, ends.client);
    CHECK_FALSE(ends.server.sending());
    ends.server.ping();
  }
  carry(ends.server, ends.client);
  CHECK(ends.client.answers_wait());
  carry(ends.client, ends.server);
  CHECK(whole(ends.client) == "one two ");
  CHECK_FALSE(ends.server.ended());
}

TEST_CASE("binary messages pass both ways once they are accepted, and keep their kind") {
  const std::string bytes(200'000, '\xFF'); // no UTF-8
  pair ends;
  ends.server.accept_binary(bytes.size());
  ends.client.accept_binary(bytes.size());
  const auto pass = [&](frames& from, frames& to) {
    from.send(bytes, true, true);
    carry(from, to);
    std::string came;
    for (auto part = to.next_part(); part; part = to.next_part()) {
      CHECK(part->binary);
      came += part->text;
    }
    CHECK(came == bytes);
    CHECK_FALSE(to.ended());
  };
  pass(ends.client, ends.server);
  pass(ends.server, ends.client);
  ends.client.send("text", true);
  carry(ends.client, ends.server);
  const auto text = ends.server.next_part();
  REQUIRE(text);
  CHECK_FALSE(text->binary);
}

TEST_CASE("both ends hear the other's close frame, and nothing is sent after it") {
  pair ends;
  ends.client.close(4007, "done");
  ends.client.send("late", true);
  std::string out;
  ends.client.fill(out);
  CHECK(out.size() == 2 + 4 + 2 + 4); // head, mask, code, "done"
  ends.server.take(out);
  CHECK(ends.server.ended());
  CHECK(ends.server.goodbye().code == 4007);
  CHECK(ends.server.goodbye().reason == "done");
  CHECK_FALSE(ends.server.closed());
  carry(ends.server, ends.client);
  CHECK(ends.server.closed());
  CHECK(ends.client.ended());
  CHECK(ends.client.goodbye().code == 4007);
  CHECK_FALSE(ends.server.next_part());
}

TEST_CASE("who breaks the protocol is told why and not heard any more") {
  const auto verdict = [](const std::string& bytes) {
    pair ends;
    ends.server.take(bytes);
    CHECK(ends.server.ended());
    CHECK_FALSE(ends.server.next_part());
    carry(ends.server, ends.client);
    return ends.client.goodbye().code;
  };
  CHECK(verdict(std::string("\x81\x01x")) == 1002);                  // not masked
  CHECK(verdict(masked('\x80', "x")) == 1002);                       // goes on with nothing
  CHECK(verdict(masked('\xC1', "x")) == 1002);                       // a reserved bit
  CHECK(verdict(masked('\x09', "x")) == 1005);                       // a ping in parts; its code is left out
  CHECK(verdict(masked('\x82', "x")) == 1003);                       // binary
  CHECK(verdict(masked('\x81', "\xFF")) == 1007);                    // no UTF-8
  CHECK(verdict(std::string("\x81\xFE\x10\0\0\0\0\0x", 9)) == 1009); // 4096 bytes announced, 1000 allowed
  CHECK(verdict(std::string("\x81\xFF\x7F\xFF\xFF\xFF\xFF\xFF\xFF\xFF\0\0\0\0x", 15)) == 1009);
}

TEST_CASE("only the rest of an accepted binary frame may be read at once") {
  const auto awaited = [](bool accepted, bool binary) {
    pair ends;
    if (accepted)
      ends.client.accept_binary(1 << 20);
    const std::string text(50'000, 'x');
    ends.server.send(text, true, binary);
    std::string out;
    ends.server.fill(out);
    CHECK(ends.server.sending() == !binary);
    ends.client.take(std::string_view(out).substr(0, 4 + 1000));
    return ends.client.awaited();
  };
  CHECK(awaited(true, true) == 49'000);
  CHECK(awaited(true, false) == 0);
  CHECK(awaited(false, true) == 0);
}

TEST_CASE("parts of one message count together") {
  pair ends;
  for (int i = 0; i < 10 && !ends.server.ended(); ++i)
    ends.server.take(masked(i == 0 ? '\x01' : '\x00', std::string(120, 'x')));
  CHECK(ends.server.ended());
}

TEST_CASE("the answer to the key of RFC 6455") {
  CHECK(websocket_accept("dGhlIHNhbXBsZSBub25jZQ==") == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

} // namespace holdfast::net::test
