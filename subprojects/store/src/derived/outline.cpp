#include "store/derived/outline.hpp"

#include <algorithm>
#include <vector>

namespace holdfast::msg {

namespace {

constexpr std::size_t outline_header_size = 2;

std::optional<json::member_cursor> seek_member(std::string_view object, std::string_view wanted) {
  json::member_cursor cursor(object);
  while (const auto name = cursor.next_name()) {
    if (*name == wanted)
      return cursor;
    cursor.take_value();
  }
  return std::nullopt;
}

std::optional<json::member_cursor> seek_params(std::string_view object) {
  const auto found = seek_member(object, "Params");
  return found && found->rest().starts_with('{') ? found : std::nullopt;
}

std::string_view member_name_at(std::string_view text, std::uint32_t offset) {
  return json::member_cursor(text.substr(offset)).next_name().value_or("");
}

} // namespace

object_ref outlined_record(std::string_view text, revision rev, const object_record* previous) {
  auto cursor = text.size() < min_outlined_bytes ? std::nullopt : seek_params(text);
  if (!cursor)
    return {text, rev};
  const auto position = [&] { return static_cast<std::uint32_t>(text.size() - cursor->rest().size()); };
  const auto start = position();
  if (previous != nullptr && !previous->offsets().empty() &&
      cursor->rest().starts_with(params_text(*previous))) {
    const auto old = previous->offsets();
    std::vector<std::uint32_t> offsets{start, old[1]};
    for (const auto at : old.subspan(outline_header_size))
      offsets.push_back(at - old[0] + start);
    return {text, rev, offsets};
  }
  std::vector<std::pair<std::string_view, std::uint32_t>> params;
  for (auto at = start; const auto name = cursor->next_name(); at = position()) {
    params.emplace_back(*name, at);
    cursor->take_value();
  }
  if (!cursor->rest().starts_with('}'))
    return {text, rev};
  std::ranges::sort(params);
  std::vector<std::uint32_t> offsets{start, position() + 1 - start};
  for (const auto& param : params)
    offsets.push_back(param.second);
  return {text, rev, offsets};
}

std::string_view params_text(const object_record& object) {
  if (const auto offsets = object.offsets(); !offsets.empty())
    return object.json.substr(offsets[0], offsets[1]);
  auto cursor = seek_params(object.json);
  return cursor ? cursor->take_value() : std::string_view();
}

void each_field(const object_record& object, const std::function<bool(const json::raw_member&)>& visit) {
  const auto params = object.offsets().empty() ? std::string_view() : params_text(object);
  json::member_cursor cursor(object.json);
  while (const auto name = cursor.next_name()) {
    const bool at_params = cursor.rest().data() == params.data();
    if (at_params)
      cursor = json::member_cursor(cursor.rest().substr(params.size()));
    if (!visit({*name, at_params ? params : cursor.take_value()}))
      return;
  }
}

std::string_view field_text(const object_record& object, std::string_view name) {
  std::string_view found;
  const std::function<bool(const json::raw_member&)> seek = [&](const json::raw_member& one) {
    if (one.name == name)
      found = one.value;
    return found.empty();
  };
  each_field(object, seek);
  return found;
}

std::optional<json::member_cursor> find_param(const object_record& object, std::string_view name) {
  if (object.offsets().empty())
    return seek_member(params_text(object), name);
  const auto sorted = object.offsets().subspan(outline_header_size);
  const auto found = std::partition_point(
      sorted.begin(), sorted.end(), [&](std::uint32_t at) { return member_name_at(object.json, at) < name; });
  if (found == sorted.end())
    return std::nullopt;
  json::member_cursor cursor(object.json.substr(*found));
  return cursor.next_name() == name ? std::optional(cursor) : std::nullopt;
}

void each_param_name(const object_record& object, const std::function<void(std::string_view)>& visit) {
  if (object.offsets().empty()) {
    for (json::member_cursor cursor(params_text(object)); const auto name = cursor.next_name();
         cursor.take_value())
      visit(*name);
    return;
  }
  for (const auto at : object.offsets().subspan(outline_header_size))
    visit(member_name_at(object.json, at));
}

} // namespace holdfast::msg
