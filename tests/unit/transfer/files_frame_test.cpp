// Frames of files between members: what is written is read again, and nothing else is.
// Requirements: PRE-06.
#include "actors/transfer/links/files_frame.hpp"

#include <doctest/doctest.h>

namespace holdfast::transfer {

namespace {

msg::blob_id frame_id(std::uint8_t number) {
  msg::blob_id out;
  out.sha256[31] = number;
  return out;
}

std::vector<files_frame> one_of_each() {
  msg::files_state state;
  state.free_bytes = 1'000'000'000'000;
  state.missing = 3;
  state.settled = 17;
  state.full = true;
  return {frames::state{state},
          frames::root_failed{state},
          frames::check_root{},
          frames::offer{"upload", "rocketskates", "_files", "a/b.img", 5'000'000'000, frame_id(1), true, "b"},
          frames::offer{"upload", "", "_isos", "c", std::nullopt, std::nullopt, false, ""},
          frames::whole{"upload", {frame_id(2), 42}},
          frames::held{{frame_id(3), frame_id(4)}},
          frames::who{{frame_id(5)}},
          frames::drop{"upload"},
          frames::doubt{frame_id(6)},
          frames::unpack{{frame_id(7), 7}},
          frames::probe{123},
          frames::echo{123},
          frames::progress{"upload", 8'388'608},
          frames::damaged{frame_id(8)}};
}

} // namespace

TEST_CASE("every frame of files is read as it was written") {
  for (const auto& frame : one_of_each()) {
    const auto read = decode_frame(encode_frame(frame));
    REQUIRE(read);
    CHECK(*read == frame);
  }
}

TEST_CASE("a cut, longer, newer or unknown frame is none") {
  for (const auto& frame : one_of_each()) {
    const auto bytes = encode_frame(frame);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      CHECK_FALSE(decode_frame(std::string_view(bytes).substr(0, size)));
    CHECK_FALSE(decode_frame(bytes + '\0'));
  }
  auto bytes = encode_frame(frames::probe{1});
  bytes[0] = 2;
  CHECK_FALSE(decode_frame(bytes));
  bytes = encode_frame(frames::probe{1});
  bytes[1] = 0;
  CHECK_FALSE(decode_frame(bytes));
  bytes[1] = 12;
  CHECK_FALSE(decode_frame(bytes));
}

TEST_CASE("the longest list of content fits into a frame") {
  frames::who question;
  question.ids.resize(most_frame_blobs, frame_id(9));
  const auto bytes = encode_frame(question);
  CHECK(bytes.size() <= most_frame_bytes);
  CHECK(decode_frame(bytes) == files_frame(question));
}

} // namespace holdfast::transfer
