#include "store/system_secrets.hpp"

#include "store/cluster_records.hpp"
#include "util/json_text.hpp"

namespace holdfast::msg {

namespace {

std::string read_secret(const object_view& view, std::string_view name) {
  const auto object = view.get(cluster_secrets_prefix, name);
  rapidjson::Document doc;
  return object && parse_object(object->json, doc) ? text_at(doc, "Val") : std::string();
}

} // namespace

system_secrets read_system_secrets(const object_view& view) {
  return {read_secret(view, base_token_secret), read_secret(view, system_grantor_secret)};
}

std::string secret_json(std::string_view value) {
  return json_object().text("Val", value).take();
}

} // namespace holdfast::msg
