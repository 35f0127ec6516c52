// Texts and lists of texts as members of a JSON object. Pure: any thread.
#pragma once

#include "util/json_value.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::json {

/// The elements of an array member as texts; none when it is no array.
[[nodiscard]] inline std::vector<std::string> texts_at(const value& object, std::string_view name) {
  std::vector<std::string> out;
  if (const auto* list = member(object, name); list && list->IsArray())
    for (const auto& item : list->GetArray())
      out.emplace_back(text(item));
  return out;
}

/// An array that copies the texts into the allocator.
[[nodiscard]] inline value make_texts(const std::vector<std::string>& all, allocator& memory) {
  value out(rapidjson::kArrayType);
  for (const auto& one : all)
    out.PushBack(make_text(one, memory), memory);
  return out;
}

inline void set_text(value& object, std::string_view name, std::string_view content, allocator& memory) {
  set_member(object, name, make_text(content, memory), memory);
}

} // namespace holdfast::json
