#include "actors/api/objects/conditions/conditional_write.hpp"

#include "actors/api/http/preconditions.hpp"
#include "objects/etag.hpp"
#include "objects/model/model.hpp"
#include "objects/object_records.hpp"
#include "store/file_records.hpp"
#include "store/key_records.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

/// Where the store keeps what the path names. The key is empty for a collection.
name_pair condition_target(const request_context& ctx, std::string_view model, const msg::object_view& view) {
  std::string key;
  for (const auto* name : {"key", "id", "name", "path"})
    key += ctx.param(name);
  if (model == "kv")
    return {std::string(msg::keys_prefix), key};
  if (const auto files = msg::store_prefix(model); !files.empty())
    return {std::string(files), view.get(files, key + '/') ? key + '/' : key};
  if (const auto* desc = find_kind(model))
    return {std::string(model), locate(*desc, key, view).value_or(key)};
  return model == installed_model().pack_scope ? name_pair{std::string(installed_model().pack_prefix), key}
                                               : name_pair{};
}

resource_version stored_version(std::string_view prefix, const msg::object_ref& stored) {
  if (const auto file =
          msg::public_name(prefix).empty() ? std::nullopt : msg::parse_file_record(stored->json))
    return {file_etag(file->content.id), file->time.ms / 1000};
  return {etag_of(stored->rev)};
}

} // namespace

void enforce_preconditions(const request_context& ctx, const msg::object_view& view, msg::transaction& tx) {
  const auto conditions = read_preconditions(ctx.head());
  if (conditions.empty())
    return;
  const auto model =
      ctx.param("prefix").empty() ? ctx.path.substr(0, ctx.path.find('/')) : ctx.param("prefix");
  const auto target = condition_target(ctx, model, view);
  const auto stored = target.key.empty() ? nullptr : view.get(target.prefix, target.key);
  const auto violation =
      conditions.violation(stored ? std::optional(stored_version(target.prefix, stored)) : std::nullopt);
  if (!violation.empty())
    throw api_error({std::string(model),
                     target.key,
                     ctx.head().method_name,
                     {violation + ". Nothing was changed"},
                     http_status::precondition_failed});
  if (target.key.empty())
    return;
  std::erase_if(tx.preconditions,
                [&](const auto& one) { return one.prefix == target.prefix && one.key == target.key; });
  tx.preconditions.push_back({target.prefix, target.key,
                              stored ? msg::expectation::revision : msg::expectation::absent,
                              stored ? stored->rev : msg::revision{}});
}

} // namespace holdfast::api
