// What the store and raft/standby.json say of a synchronous pair: any text is read or refused, and what is read is written and
// read again as the same.
#include "store/standby_records.hpp"

#include "tests/fuzz/seeds.hpp"

#include <cstdlib>

using namespace holdfast;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (const auto fence = msg::parse_fence(input); fence && msg::parse_fence(msg::to_json(*fence)) != fence)
    std::abort();
  if (const auto role = msg::parse_role(input); role && msg::parse_role(msg::to_json(*role)) != role)
    std::abort();
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> out;
  const auto fence = msg::next_fence({}, {{1, "node"}, 7}, 5, true);
  for (const auto& text : {msg::to_json(fence), msg::to_json(msg::role_record{})})
    out.emplace_back(text.begin(), text.end());
  return out;
}
