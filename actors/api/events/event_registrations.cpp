#include "actors/api/events/event_registrations.hpp"

#include "util/limit_values.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::api {

namespace {

const std::size_t free_text = msg::limit_of::registrations_text_free;

/// The entry of that name, made when nobody holds one. It leaves the map with its last holder, so the map
/// must outlive all holders.
template <class Value, class Make>
std::shared_ptr<Value> shared_entry(std::map<std::string, std::weak_ptr<Value>>& of, const std::string& name,
                                    Make make) {
  const auto [at, fresh] = of.try_emplace(name);
  if (auto held = fresh ? nullptr : at->second.lock())
    return held;
  const std::shared_ptr<Value> made(new Value(make()), [&of, place = at](const Value* gone) {
    delete gone;
    of.erase(place);
  });
  at->second = made;
  return made;
}

std::size_t slot_of(std::string_view type, std::string_view key) {
  constexpr std::size_t odd = 31; // type and key do not commute
  const std::hash<std::string_view> digest;
  return digest(type) * odd + digest(key);
}

} // namespace

std::vector<std::size_t> shared_pattern::slots() const {
  constexpr std::size_t most_slots = 8; // each takes 48 bytes for each stream
  std::vector<std::size_t> out;
  for (const auto& [type, key] : pattern_.subjects(most_slots))
    out.push_back(slot_of(type, key));
  return out;
}

bool shared_pattern::matches(std::uint64_t number, std::string_view type, std::string_view action,
                             std::string_view key) {
  if (std::exchange(number_, number) != number)
    matched_ = pattern_.matches(type, action, key);
  return matched_;
}

registration_table::event_slots registration_table::slots_of(std::string_view type, std::string_view key) {
  return {slot_of(type, key), slot_of(type, {}), slot_of({}, key), slot_of({}, {})};
}

std::optional<std::uint64_t> registration_table::next_stream(const event_slots& slots,
                                                             std::uint64_t after) const {
  std::optional<std::uint64_t> lowest;
  for (const auto slot : slots) {
    const auto at = tables_->streams.upper_bound({slot, after});
    if (at != tables_->streams.end() && at->first == slot && (!lowest || at->second < *lowest))
      lowest = at->second;
  }
  return lowest;
}

registration_table::stream::stream(registration_table& table, const std::string& user)
    : tables_(table.tables_), id_(++tables_->last_id),
      user_text_(shared_entry(tables_->users, user, [] { return std::size_t{0}; })) {}

registration_table::stream::~stream() {
  for (const auto& one : patterns_)
    leave_slots(*one);
  resize(0);
}

void registration_table::stream::leave_slots(const shared_pattern& pattern) {
  for (const auto slot : pattern.slots())
    tables_->streams.erase(tables_->streams.find({slot, id_}));
}

void registration_table::stream::resize(std::size_t text) {
  const auto counted = [](std::size_t size) { return size - std::min(size, free_text); };
  *user_text_ -= counted(text_);
  *user_text_ += counted(text);
  text_ = text;
}

std::string registration_table::stream::objection(std::size_t size) const {
  if (patterns_.size() >= msg::limit_of::registrations)
    return "too many registrations";
  if (text_ + size > msg::limit_of::registrations_text)
    return "the registrations of this connection are too long";
  if (text_ + size > free_text && *user_text_ + size > msg::limit_of::registrations_text_user)
    return "the registrations of this user's connections exceed the total size limit";
  return {};
}

void registration_table::stream::add(event_pattern pattern) {
  const auto size = pattern.text().size();
  patterns_.push_back(
      shared_entry(tables_->patterns, pattern.text(), [&] { return shared_pattern(std::move(pattern)); }));
  for (const auto slot : patterns_.back()->slots())
    tables_->streams.emplace(slot, id_);
  resize(text_ + size);
}

void registration_table::stream::remove(const std::string& text) {
  const auto found =
      std::find_if(patterns_.begin(), patterns_.end(), [&](const auto& one) { return one->text() == text; });
  if (found == patterns_.end())
    return;
  leave_slots(**found);
  patterns_.erase(found);
  resize(text_ - text.size());
}

bool registration_table::stream::wants(std::uint64_t number, std::string_view type, std::string_view action,
                                       std::string_view key) const {
  return std::any_of(patterns_.begin(), patterns_.end(),
                     [&](const auto& one) { return one->matches(number, type, action, key); });
}

} // namespace holdfast::api
