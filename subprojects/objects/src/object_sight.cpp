#include "objects/object_sight.hpp"

#include "objects/model/caller.hpp"
#include "util/json_value.hpp"

namespace holdfast::api {

bool has_secret(std::string_view prefix) {
  const auto* desc = find_kind(prefix);
  return desc != nullptr && desc->has_secret;
}

bool hides_secret(const identity* who, std::string_view prefix, std::string_view key) {
  return has_secret(prefix) && !(who != nullptr && who->may(prefix, "getSecure", key));
}

std::string without_secret(std::string_view json) {
  auto doc = json::parse(json);
  if (!doc || !doc->IsObject())
    return std::string(json);
  if (auto* secret = json::member(*doc, "Secret"))
    secret->SetString("");
  return json::compact(*doc);
}

std::string shown_to(const identity* who, std::string_view prefix, std::string_view key, std::string json) {
  return hides_secret(who, prefix, key) ? without_secret(json) : std::move(json);
}

std::string part_after_change(const identity* who, const kind& desc, std::string_view key, std::string json) {
  return who != nullptr && who->may(desc.name, "get", key) ? std::move(json) : "null";
}

std::string shown_after_change(const identity* who, const kind& desc, std::string_view key,
                               std::string json) {
  if (who == nullptr || !who->may(desc.name, "get", key))
    return "{" + json::quoted(desc.key_field) + ":" + json::quoted(key) + "}";
  return shown_to(who, desc.name, key, std::move(json));
}

} // namespace holdfast::api
