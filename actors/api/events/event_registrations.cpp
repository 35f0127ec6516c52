#include "actors/api/events/event_registrations.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::api {

namespace {

constexpr std::size_t free_text = msg::limit("registrations-text-free");

/// The entry of that name, made when nobody holds one. Those that nobody holds any more go now and then.
template <class Value, class Make>
std::shared_ptr<Value> shared_entry(std::map<std::string, std::weak_ptr<Value>>& of, const std::string& name,
                                    Make make) {
  constexpr std::size_t seldom = 64;
  if (of.size() % seldom == seldom - 1)
    std::erase_if(of, [](const auto& entry) { return entry.second.expired(); });
  auto& slot = of[name];
  auto held = slot.lock();
  if (!held) {
    held = make();
    slot = held;
  }
  return held;
}

} // namespace

bool shared_pattern::matches(std::uint64_t number, std::string_view type, std::string_view action,
                             std::string_view key) {
  if (std::exchange(number_, number) != number)
    matched_ = pattern_.matches(type, action, key);
  return matched_;
}

registration_table::stream::stream(registration_table& table, const std::string& user)
    : tables_(table.tables_),
      user_text_(shared_entry(tables_->users, user, [] { return std::make_shared<std::size_t>(0); })) {}

registration_table::stream::~stream() {
  resize(0);
}

void registration_table::stream::resize(std::size_t text) {
  const auto counted = [](std::size_t size) { return size - std::min(size, free_text); };
  *user_text_ -= counted(text_);
  *user_text_ += counted(text);
  text_ = text;
}

std::string registration_table::stream::objection(std::size_t size) const {
  if (patterns_.size() >= msg::limit("registrations"))
    return "too many registrations";
  if (text_ + size > msg::limit("registrations-text"))
    return "the registrations of this connection are too long";
  if (text_ + size > free_text && *user_text_ + size > msg::limit("registrations-text-user"))
    return "the registrations of this user's connections are too long all together";
  return {};
}

void registration_table::stream::add(event_pattern pattern) {
  const auto size = pattern.text().size();
  patterns_.push_back(shared_entry(tables_->patterns, pattern.text(),
                                   [&] { return std::make_shared<shared_pattern>(std::move(pattern)); }));
  resize(text_ + size);
}

void registration_table::stream::remove(const std::string& text) {
  const auto found =
      std::find_if(patterns_.begin(), patterns_.end(), [&](const auto& one) { return one->text() == text; });
  if (found == patterns_.end())
    return;
  patterns_.erase(found);
  resize(text_ - text.size());
}

bool registration_table::stream::wants(std::uint64_t number, std::string_view type, std::string_view action,
                                       std::string_view key) const {
  return std::any_of(patterns_.begin(), patterns_.end(),
                     [&](const auto& one) { return one->matches(number, type, action, key); });
}

} // namespace holdfast::api
