#include "objects/dependants/availability.hpp"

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

/// A strict kind is never stored with errors of its own, so only its references count, and most machines have the same.
verdict availability::verdict_of(const json::value& object) const {
  constexpr std::size_t max_cached = 1024;
  const auto key = key_of(desc_, object);
  if (!desc_.strict)
    return validate_stored(desc_, key, object, stored_);
  std::string references;
  for (const auto& ref : desc_.references) {
    const auto* names = json::member(object, ref.path);
    references += names ? json::compact(*names) : "null";
  }
  if (by_references_.size() == max_cached)
    by_references_.clear();
  auto& cached = by_references_[references];
  if (cached.key.empty())
    cached.result.refused = validate_stored(desc_, key, object, stored_).refused;
  else
    for (auto& text : cached.result.refused)
      if (text.starts_with(cached.key))
        text.replace(0, cached.key.size(), key);
  cached.key = key;
  return cached.result;
}

void availability::refresh(json::document& object) const {
  if (!may_be_stale_)
    return;
  const auto result = verdict_of(object);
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
