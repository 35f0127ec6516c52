// What the reader of archives says: no input reads outside its bytes, what decodes encodes to the same bytes, and no name
// leaves its folder.
#include "actors/transfer/unpack/archive_rules.hpp"

#include "store/file_path.hpp"
#include "tests/fuzz/seeds.hpp"

#include <cstdlib>
#include <string>

using namespace holdfast::transfer;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input(reinterpret_cast<const char*>(data), size);
  for (;;) {
    const auto found = decode_entry(input);
    if (!found.entry)
      return 0;
    if (found.malformed || encode_entry(*found.entry) != input.substr(0, found.consumed))
      std::abort();
    const auto key = entry_key(found.entry->path);
    const bool good =
        !key || key->empty() ||
        (key->ends_with('/') ? holdfast::msg::directory_defect(*key) : holdfast::msg::path_defect(*key))
            .empty();
    const auto target = symlink_key(found.entry->path, found.entry->target);
    if (!good || (target && (target->starts_with("../") || target->starts_with('/'))))
      std::abort();
    static_cast<void>(image_defect(input));
    input.remove_prefix(found.consumed);
  }
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> all;
  for (const auto& entry : {archive_entry{archive_entry::kind::file, "a/b", "", 0},
                            archive_entry{archive_entry::kind::link, "a/b", "../c", 0},
                            archive_entry{archive_entry::kind::data, "", "", 300}}) {
    const auto text = encode_entry(entry);
    all.emplace_back(text.begin(), text.end());
  }
  return all;
}
