// A secondary index that each member derives from its objects. It is part of every view, and so always matches it, but is
// in no log, snapshot or digest. Releases can therefore index different terms.
#pragma once

#include "store/store_state.hpp"

#include <string>
#include <vector>

namespace holdfast::replay {

/// Views show the index under this prefix. Each key is a term followed by the key of an object, and has a null record.
inline constexpr std::string_view term_index_prefix = "_terms";

struct term_indexer {
  std::string_view prefix; ///< of the objects to index
  /// Runs twice for each write while the log is applied: it must be quick, accept any text, and return few terms.
  std::vector<std::string> (*terms)(const msg::object_record& object) = nullptr;
};

/// Applies to every store of the process. Call it before the first one exists; without it, nothing is indexed.
/// Each prefix has at most one indexer, and no two of them return the same term.
void install_indexers(std::vector<term_indexer> indexers);
/// The same for a single prefix.
void install_indexer(term_indexer indexer);

/// `before` is null for a new object, and `after` for a deleted one.
void update_terms(store_state& state, std::string_view prefix, std::string_view key,
                  const msg::object_record* before, const msg::object_record* after);

} // namespace holdfast::replay
