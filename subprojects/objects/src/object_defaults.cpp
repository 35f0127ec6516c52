#include "objects/object_defaults.hpp"

#include "objects/name_rules.hpp"
#include "objects/text/stored_json.hpp"

namespace holdfast::api {
void fill_text(json::value& object, std::string_view name, std::string_view text, json::allocator& memory) {
  if (json::text_at(object, name).empty())
    json::set_member(object, name, json::make_text(text, memory), memory);
}

void fill_new_user(json::value& object, json::allocator& memory, const fresh_values& fresh,
                   const msg::object_view&) {
  fill_text(object, "Secret", fresh.secret, memory);
}

void keep_secrets(const json::value& stored, json::value& object, json::allocator& memory) {
  const auto* now = json::member(object, "Secret");
  if (now && json::text(*now).empty())
    fill_text(object, "Secret", json::text_at(stored, "Secret"), memory);
}

std::string pref_value(const msg::object_view& view, std::string_view name, std::string_view fallback) {
  const auto doc = json::parse_stored(view.get("preferences", name));
  return std::string(doc ? json::text_at(*doc, "Val") : fallback);
}

} // namespace holdfast::api
