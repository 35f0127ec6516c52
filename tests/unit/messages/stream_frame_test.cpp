// Frames of the log's stream: what is written is read again, and nothing else is. Requirements: PRE-03.
#include "store/stream_frame.hpp"

#include <doctest/doctest.h>

#include <utility>

namespace holdfast::msg {

namespace {

std::vector<stream_frame> every_frame() {
  const epoch now{3, "node"};
  stream::entries some{now, 7, {}, 0xabcdU};
  some.what.push_back({2, 16, std::make_shared<const std::string>("payload")});
  some.what.push_back({2, 0, nullptr});
  return {stream::welcome{stream_version, "node", "cluster", now, 9, 1, true, "{}"},
          stream::base{2, 5, 1, 4096},
          stream::piece{256, "bytes"},
          some,
          stream::live{9},
          stream::beat{now, 9, -5},
          stream::yield{now, 9, 1},
          stream::bye{bye_code::fenced, "why"},
          stream::fetch{{blob_id{}, 1000}},
          stream::hello{stream_version, "other", "ha", stream_purpose::backup, now, now, 8, 2, 3, 4, 5, 0},
          stream::ack{now, 9, 8, 7},
          stream::take{now, true},
          stream::held{blob_id{}},
          stream::capacity{1, 2}};
}

} // namespace

TEST_CASE("every frame is read as it was written") {
  for (const auto& frame : every_frame()) {
    const auto bytes = encode_stream(frame);
    const auto read = decode_stream(bytes);
    REQUIRE(read);
    CHECK(read->index() == frame.index());
    CHECK(encode_stream(*read) == bytes);
  }
}

TEST_CASE("a frame that was cut or that goes on is refused") {
  for (const auto& frame : every_frame()) {
    const auto bytes = encode_stream(frame);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      CHECK_FALSE(decode_stream(std::string_view(bytes).substr(0, size)));
    CHECK_FALSE(decode_stream(bytes + "x"));
  }
  CHECK_FALSE(decode_stream("\x63"));
}

} // namespace holdfast::msg
