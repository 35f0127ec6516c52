#include "actors/api/objects/dependants/availability.hpp"

namespace holdfast::api {

server_fields with_verdict(server_fields fields, const verdict& result) {
  fields.validated = result.refused.empty();
  fields.errors = result.refused;
  fields.errors.insert(fields.errors.end(), result.errors.begin(), result.errors.end());
  fields.available = fields.errors.empty();
  return fields;
}

availability::availability(const transaction_draft& draft, const kind& desc)
    : stored_(draft.without_changes()), desc_(desc),
      may_be_stale_(!desc.references.empty() && revalidation_pending(draft.base())) {}

void availability::refresh(json::document& object) const {
  if (!may_be_stale_)
    return;
  const auto result = validate_stored(desc_, key_of(desc_, object), object, stored_);
  put_server_fields(desc_, object, with_verdict(get_server_fields(object), result), object.GetAllocator());
}

std::string availability::refreshed_text(const msg::object_record& object) const {
  if (!may_be_stale_)
    return std::string(object.json);
  auto fields = projection::all_fields().parse(object);
  refresh(fields);
  return with_params_of(object, json::compact(fields));
}

} // namespace holdfast::api
