// The codec: every message type survives its bytes; damaged bytes are refused, never believed.
#include <raft/codec.hpp>

#include "samples.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace holdfast::raft;
using namespace holdfast::raft::test;

TEST_CASE("every message type survives its bytes") {
  const limits lim;
  const auto samples = sample_messages();
  CHECK(samples.size() >= std::variant_size_v<message_body>);
  for (const message& m : samples) {
    const std::string bytes = encode(m);
    const auto back = decode_message(bytes, lim);
    REQUIRE(std::holds_alternative<message>(back));
    CHECK(std::get<message>(back).body.index() == m.body.index());
    CHECK(encode(std::get<message>(back)) == bytes);
  }
}

TEST_CASE("a message cut anywhere or with something behind it is refused") {
  const limits lim;
  for (const message& m : sample_messages()) {
    const std::string bytes = encode(m);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      CHECK(
          std::holds_alternative<decode_error>(decode_message(std::string_view{bytes}.substr(0, size), lim)));
    CHECK(std::get<decode_error>(decode_message(bytes + "x", lim)) == decode_error::trailing_bytes);
  }
}

TEST_CASE("another protocol version and unknown types are refused before the rest is read") {
  const limits lim;
  std::string bytes = encode(sample_messages().front());
  bytes[0] = 2;
  CHECK(std::get<decode_error>(decode_message(bytes, lim)) == decode_error::bad_version);
  bytes[0] = 1;
  bytes[1] = 99;
  CHECK(std::get<decode_error>(decode_message(bytes, lim)) == decode_error::bad_type);
}

TEST_CASE("counts and lengths beyond the limits are refused before anything is allocated") {
  limits lim;
  lim.max_append_entries = 1;
  message m = sample_messages().front();
  append_request request;
  request.entries = {{{1}, {1}, 16, std::make_shared<const std::string>("a")},
                     {{1}, {2}, 16, std::make_shared<const std::string>("b")}};
  m.body = request;
  CHECK(std::get<decode_error>(decode_message(encode(m), lim)) == decode_error::too_large);
  lim = limits{};
  lim.max_entry_bytes = {0};
  CHECK(std::get<decode_error>(decode_message(encode(m), lim)) == decode_error::too_large);
}

TEST_CASE("a configuration survives its bytes, and one that must not be is refused") {
  const limits lim;
  const config c = sample_config();
  CHECK(std::get<config>(decode_config(encode_config(c), lim)) == c);
  config unsorted = c;
  std::swap(unsorted.members[0], unsorted.members[1]);
  CHECK(std::get<decode_error>(decode_config(encode_config(unsorted), lim)) == decode_error::bad_value);
}

TEST_CASE("entries for several followers are encoded once, to the bytes that each would get alone") {
  std::vector<message> messages = sample_messages();
  message next = messages[2];
  auto& append = std::get<append_request>(next.body);
  const auto add = [&] {
    ++next.to.low;
    messages.push_back(next);
  };
  add();
  ++append.commit.value; // followers may be told different ones
  add();
  append.entries.back().payload = std::make_shared<const std::string>("another");
  add();
  ++append.entries.front().term.value;
  add();
  append.entries.pop_back();
  add();
  add();
  output_encoder encoder;
  for (const message& m : messages)
    CHECK(*encoder.encode(m) == encode(m));
  CHECK(encoder.copies() == 3);
}

TEST_CASE("an append in parts has the same bytes, and shares its large payloads") {
  const auto large = std::make_shared<const std::string>(100, 'L');
  const auto small = std::make_shared<const std::string>("s");
  for (const auto& payloads :
       {std::vector{large}, {small, large, large, small}, {large, payload_ptr{}, large}}) {
    append_request append;
    for (const auto& payload : payloads)
      append.entries.push_back(
          {{3}, {append.entries.size() + 1}, payload ? first_application_kind : kind_noop, payload});
    message m = sample_messages().front();
    m.body = append;
    const auto parts = encode_in_parts(m, 100);
    std::string whole;
    for (const auto& part : parts) {
      CHECK_FALSE(part->empty());
      whole += *part;
    }
    CHECK(whole == encode(m));
    CHECK(std::ranges::count(parts, large) == std::ranges::count(payloads, large));
    CHECK(encode_in_parts(m, 101).empty());
  }
}

TEST_CASE("heartbeats and their answers are told from all other messages by their bytes") {
  for (const message& m : sample_messages())
    CHECK(is_heartbeat(encode(m)) ==
          (std::holds_alternative<heartbeat>(m.body) || std::holds_alternative<heartbeat_response>(m.body)));
  CHECK_FALSE(is_heartbeat(""));
}
