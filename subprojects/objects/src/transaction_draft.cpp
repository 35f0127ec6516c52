#include "objects/transaction_draft.hpp"

namespace holdfast::api {

std::optional<std::string_view> transaction_draft::get(std::string_view prefix, std::string_view key) const {
  if (!changed_.empty())
    if (const auto found = changed_.find(full_key(prefix, key)); found != changed_.end())
      return found->second ? std::optional<std::string_view>(*found->second) : std::nullopt;
  const auto stored = base_->get(prefix, key);
  // The base view keeps the record alive as long as this draft lives.
  return stored ? std::optional<std::string_view>(stored->json) : std::nullopt;
}

void transaction_draft::scan(std::string_view prefix,
                             const std::function<void(std::string_view, std::string_view)>& visit) const {
  base_->scan(prefix, "", [&](std::string_view key, const msg::object_ref& object) {
    if (changed_.empty() || !changed_.contains(full_key(prefix, key)))
      visit(key, object->json);
    return true;
  });
  each_put(prefix, "", [&](std::string_view key) { visit(key, get(prefix, key).value_or("")); });
}

void transaction_draft::count_key(std::string_view prefix, std::string_view key) {
  constexpr std::size_t framing_bytes = 24;
  bytes_ += 2 * (prefix.size() + key.size()) + framing_bytes; // a precondition and a mutation
}

void transaction_draft::put(std::string_view prefix, std::string_view key, std::string json) {
  const auto [slot, fresh] = changed_.try_emplace(full_key(prefix, key));
  if (fresh)
    count_key(prefix, key);
  bytes_ = bytes_ + json.size() - (slot->second ? slot->second->size() : 0);
  slot->second = std::move(json);
}

void transaction_draft::remove(std::string_view prefix, std::string_view key) {
  count_key(prefix, key);
  full_key full(prefix, key);
  if (base_->get(prefix, key))
    changed_.insert_or_assign(std::move(full), std::nullopt);
  else
    changed_.erase(full);
}

void transaction_draft::expect_unchanged(std::string_view prefix, std::string_view key) {
  if (expected_.insert_or_assign(full_key(prefix, key), msg::expectation::revision).second)
    count_key(prefix, key);
}

void transaction_draft::expect_presence(std::string_view prefix, std::string_view key) {
  if (expected_.try_emplace(full_key(prefix, key), msg::expectation::exists).second)
    count_key(prefix, key);
}

void transaction_draft::forget_if_unchanged(std::string_view prefix, std::string_view key) {
  const auto found = changed_.find(full_key(prefix, key));
  const auto stored = base_->get(prefix, key);
  if (found != changed_.end() && found->second && stored && stored->json == *found->second)
    changed_.erase(found);
}

void transaction_draft::each_change(
    const std::function<void(std::string_view, std::string_view, bool)>& visit) const {
  for (const auto& [key, json] : changed_)
    visit(key.first, key.second, json.has_value());
}

void transaction_draft::each_put(std::string_view prefix, std::string_view head,
                                 const std::function<void(std::string_view)>& visit) const {
  for (auto at = changed_.lower_bound(full_key(prefix, head)); at != changed_.end(); ++at) {
    if (at->first.first != prefix || !at->first.second.starts_with(head))
      return;
    if (at->second)
      visit(at->first.second);
  }
}

msg::precondition transaction_draft::as_seen(const full_key& key, msg::expectation of_present) const {
  const auto stored = base_->get(key.first, key.second);
  if (!stored)
    return {key.first, key.second, msg::expectation::absent, {}};
  const bool exact = of_present == msg::expectation::revision;
  return {key.first, key.second, of_present, exact ? stored->rev : msg::revision{}};
}

msg::transaction transaction_draft::take() {
  msg::transaction tx;
  for (const auto& [key, expect] : expected_)
    if (!changed_.contains(key))
      tx.preconditions.push_back(as_seen(key, expect));
  for (auto& [key, json] : changed_) {
    tx.preconditions.push_back(as_seen(key, msg::expectation::revision));
    tx.mutations.push_back({key.first, key.second, std::move(json)});
  }
  changed_.clear();
  return tx;
}

} // namespace holdfast::api
