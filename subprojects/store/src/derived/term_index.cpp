#include "store/derived/term_index.hpp"

#include "store/space/footprint.hpp"

#include <algorithm>

namespace holdfast::replay {

namespace {

constinit std::vector<term_indexer> installed_indexers;

} // namespace

void install_indexers(std::vector<term_indexer> indexers) {
  installed_indexers = std::move(indexers);
}

void install_indexer(term_indexer indexer) {
  install_indexers({indexer});
}

void update_terms(store_state& state, std::string_view prefix, std::string_view key,
                  const msg::object_record* before, const msg::object_record* after) {
  const auto indexer = std::ranges::find(installed_indexers, prefix, &term_indexer::prefix);
  if (indexer == installed_indexers.end() || indexer->terms == nullptr)
    return;
  const auto old_terms = before ? indexer->terms(*before) : std::vector<std::string>();
  const auto new_terms = after ? indexer->terms(*after) : std::vector<std::string>();
  auto& index = state.terms;
  for (const auto& term : old_terms) {
    const auto size = index.objects.size();
    if (std::ranges::count(new_terms, term) == 0)
      index.objects.erase(term + std::string(key));
    index.memory -= (size - index.objects.size()) * space::entry_memory(term.size() + key.size());
  }
  for (const auto& term : new_terms) {
    const auto size = index.objects.size();
    if (std::ranges::count(old_terms, term) == 0)
      index.objects.insert_or_assign(pmap::shared_string{term + std::string(key)}, nullptr);
    index.memory += (index.objects.size() - size) * space::entry_memory(term.size() + key.size());
  }
}

} // namespace holdfast::replay
