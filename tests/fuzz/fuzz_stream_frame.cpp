// Frames of the log's stream: no input reads outside its bytes, and what decodes encodes to the same bytes.
#include "store/stream_frame.hpp"

#include "tests/fuzz/seeds.hpp"

#include <cstdlib>

using namespace holdfast;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto frame = msg::decode_stream(input);
  if (frame && msg::encode_stream(*frame) != input)
    std::abort();
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  msg::stream::entries some;
  some.what.push_back({1, 16, std::make_shared<const std::string>("payload")});
  const std::vector<msg::stream_frame> frames = {some, msg::stream::hello{}, msg::stream::ack{},
                                                 msg::stream::piece{0, "x"}};
  std::vector<std::vector<std::uint8_t>> out;
  for (const auto& frame : frames) {
    const auto bytes = msg::encode_stream(frame);
    out.emplace_back(bytes.begin(), bytes.end());
  }
  return out;
}
