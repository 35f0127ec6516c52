// backup.json: any text is read or refused, and what is read is written again as the same bytes.
#include "tools/backup/backup_folder.hpp"

#include "tests/fuzz/seeds.hpp"

#include <cstdlib>

using namespace holdfast;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (const auto record = cli::parse_backup(input); record && cli::to_json(*record) != input)
    std::abort();
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> out;
  const cli::backup_record one{"cluster", {2, "node"}, {{1, 0, 90, 5'000}}};
  const cli::backup_record two{"cluster", {}, {{1, 0, 90, 5'000}, {3, 95, 400, 9'000}}};
  for (const auto& text : {cli::to_json(one), cli::to_json(two)})
    out.emplace_back(text.begin(), text.end());
  return out;
}
