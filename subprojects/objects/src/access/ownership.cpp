#include "objects/access/ownership.hpp"

#include "objects/model/model.hpp"

namespace holdfast::api {

bool is_foreign_object(const identity* asker, std::string_view agent) {
  return asker != nullptr && asker->name().starts_with(installed_model().agents.name_prefix) &&
         !asker->may(installed_model().agents.kind, "update", agent);
}

void refuse_foreign_object(const identity* asker, std::string_view agent) {
  if (is_foreign_object(asker, agent))
    throw api_error(claim_missing(installed_model().agents.foreign_label, installed_model().agents.kind,
                                  "update", agent));
}

void refuse_foreign_object(const identity* asker, const msg::object_record& owned) {
  if (asker == nullptr || !asker->name().starts_with(installed_model().agents.name_prefix))
    return;
  if (const auto doc = json::parse(owned.json))
    refuse_foreign_object(asker, json::text_at(*doc, installed_model().agents.owner_field));
}

bool is_own_object(const identity* asker, std::string_view prefix, std::string_view key) {
  const auto& agents = installed_model().agents;
  return asker != nullptr && prefix == agents.kind && asker->name().starts_with(agents.name_prefix) &&
         std::string_view(asker->name()).substr(agents.name_prefix.size()) == key;
}

} // namespace holdfast::api
