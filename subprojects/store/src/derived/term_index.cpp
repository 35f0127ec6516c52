#include "store/derived/term_index.hpp"

#include <algorithm>

namespace holdfast::replay {

namespace {

constinit term_indexer installed_indexer;

} // namespace

void install_indexer(term_indexer indexer) {
  installed_indexer = indexer;
}

void update_terms(store_state& state, std::string_view prefix, std::string_view key,
                  const msg::object_record* before, const msg::object_record* after) {
  if (installed_indexer.terms == nullptr || prefix != installed_indexer.prefix)
    return;
  const auto old_terms = before ? installed_indexer.terms(*before) : std::vector<std::string>();
  const auto new_terms = after ? installed_indexer.terms(*after) : std::vector<std::string>();
  for (const auto& term : old_terms)
    if (std::ranges::count(new_terms, term) == 0)
      state.terms.objects.erase(term + std::string(key));
  for (const auto& term : new_terms)
    if (std::ranges::count(old_terms, term) == 0)
      state.terms.objects.insert_or_assign(pmap::shared_string{term + std::string(key)}, nullptr);
}

} // namespace holdfast::replay
