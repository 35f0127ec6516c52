// Reads all keys of a prefix at one revision, and writes more keys than one transaction takes. Blocking; throws failure.
#pragma once

#include "tools/client/session.hpp"
#include "tools/holdfast/keys/key_document.hpp"

namespace holdfast::cli {

/// `decode`: include the values of sealed keys.
[[nodiscard]] key_snapshot read_key_snapshot(session& server, const std::string& prefix, bool decode);

struct key_import_result {
  std::uint64_t imported = 0;
  std::uint64_t unchanged = 0;
  static void fields(auto& self, auto&& map) { map("Imported", self.imported, "Unchanged", self.unchanged); }
};

/// Writes the keys that differ, in the order of their names. Every entry must have its value. An error says which keys were
/// imported.
[[nodiscard]] key_import_result import_keys(session& server, const std::map<std::string, key_entry>& keys,
                                            const warning_sink& warn);

} // namespace holdfast::cli
