#include "objects/proposed/proposed_view.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace holdfast::api {

sought_place::sought_place(std::string_view prefix, std::string_view key) {
  text_.append(prefix);
  text_.push_back('\0'); // no prefix holds that byte
  text_.append(key);
}

std::string place_of(std::string_view prefix, std::string_view key) {
  return std::string(sought_place(prefix, key).text());
}

const msg::object_ref& proposed_view::show(const proposed_object& object) const {
  const auto& change = object.change();
  auto place = place_of(change.prefix, change.key);
  if (const auto known = shown_.find(place); known != shown_.end())
    return known->second.record;
  shown_object made{object, nullptr};
  if (change.json)
    made.record = msg::object_ref(*change.json, object.rev());
  return shown_.emplace(std::move(place), std::move(made)).first->second.record;
}

const proposed_object* proposed_view::first_from(std::string_view prefix, std::string_view from) const {
  searched_ = true;
  const proposed_object* found = nullptr;
  proposed_.visit_from(place_of(prefix, from),
                       [&found](const pmap::shared_string&, const proposed_object& object) {
                         found = &object;
                         return false;
                       });
  return found != nullptr && found->change().prefix == prefix ? found : nullptr;
}

const proposed_object* proposed_view::after(const proposed_object& object) const {
  return first_from(object.change().prefix, object.change().key + '\0');
}

msg::object_ref proposed_view::get(std::string_view prefix, std::string_view key) const {
  const auto* found = proposed_.empty() ? nullptr : proposed_.find(sought_place(prefix, key).text());
  return found != nullptr ? show(*found) : committed_->get(prefix, key);
}

void proposed_view::scan(std::string_view prefix, std::string_view from, const visitor& visit) const {
  merged_scan(prefix, from, std::nullopt, visit);
}

void proposed_view::scan_newer(std::string_view prefix, std::string_view from, msg::revision since,
                               const visitor& visit) const {
  merged_scan(prefix, from, since, visit);
}

void proposed_view::merged_scan(std::string_view prefix, std::string_view from,
                                std::optional<msg::revision> since, const visitor& visit) const {
  const auto scan_committed = [&](const visitor& each) {
    return since ? committed_->scan_newer(prefix, from, *since, each) : committed_->scan(prefix, from, each);
  };
  const auto* next = first_from(prefix, from);
  if (next == nullptr)
    return scan_committed(visit);
  const auto visit_next = [&] {
    const auto& object = *std::exchange(next, after(*next));
    const auto& record = show(object);
    return !record || visit(object.change().key, record);
  };
  bool more = true;
  scan_committed([&](std::string_view key, const msg::object_ref& stored) {
    while (more && next != nullptr && next->change().key < key)
      more = visit_next();
    if (more)
      more = next != nullptr && next->change().key == key ? visit_next() : visit(key, stored);
    return more;
  });
  while (more && next != nullptr)
    more = visit_next();
}

std::size_t proposed_view::count(std::string_view prefix) const {
  auto out = committed_->count(prefix);
  for (const auto* one = first_from(prefix, {}); one != nullptr; one = after(*one)) {
    if (show(*one))
      ++out;
    if (committed_->get(prefix, one->change().key))
      --out;
  }
  return out;
}

msg::revision proposed_view::last_change(std::string_view prefix) const {
  auto out = committed_->last_change(prefix);
  for (const auto* one = first_from(prefix, {}); one != nullptr; one = after(*one)) {
    std::ignore = show(*one);
    out = std::max(out, one->rev());
  }
  return out;
}

} // namespace holdfast::api
