#include "rebar/content/content_meta.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {
namespace {

constexpr std::array<std::string_view, 18> text_keys = {
    "Name",          "Version",    "Description", "Source", "Documentation", "RequiredFeatures",
    "Prerequisites", "Color",      "Icon",        "Author", "DisplayName",   "License",
    "Copyright",     "CodeSource", "Order",       "Tags",   "DocUrl",        "Type"};

struct known_store {
  std::string_view name;
  std::string_view type;
  bool writable = false;
  bool overwritable = false;
};
constexpr std::array<known_store, 4> known_stores = {
    {{.name = "BackingStore", .type = "writable", .writable = true},
     {.name = "LocalStore", .type = "local", .overwritable = true},
     {.name = "BasicStore", .type = "basic", .overwritable = true},
     {.name = "DefaultStore", .type = "default", .overwritable = true}}};

const known_store* find_known(std::string_view name) {
  const auto found = std::find_if(known_stores.begin(), known_stores.end(),
                                  [&](const known_store& s) { return s.name == name; });
  return found == known_stores.end() ? nullptr : &*found;
}

} // namespace

std::optional<std::string> shape_content_meta(json::value& meta, json::allocator& memory) {
  if (meta.IsNull())
    meta.SetObject();
  if (!meta.IsObject())
    return "meta must be an object";
  json::value full(rapidjson::kObjectType);
  for (const auto key : text_keys) {
    auto* given = json::member_folded(meta, key);
    if (given && !given->IsString() && !given->IsNull())
      return "meta." + std::string(key) + " must be a string";
    full.AddMember(json::make_text(key, memory), json::make_text(given ? json::text(*given) : "", memory),
                   memory);
  }
  const auto* known = find_known(json::text_at(full, "Name"));
  if (known)
    json::set_member(full, "Type", json::make_text(known->type, memory), memory);
  else if (json::text_at(full, "Type").empty())
    json::set_member(full, "Type", json::make_text("dynamic", memory), memory);
  full.AddMember("Writable", json::value(known && known->writable), memory);
  full.AddMember("Overwritable", json::value(known && known->overwritable), memory);
  meta.Swap(full);
  return std::nullopt;
}

std::string layer_label(const json::value& meta) {
  return std::string(json::text_at(meta, "Type")) + "-" + std::string(json::text_at(meta, "Name"));
}

bool is_overwritable(std::string_view content_name) {
  const auto* known = find_known(content_name);
  return known && known->overwritable;
}

} // namespace holdfast::api
