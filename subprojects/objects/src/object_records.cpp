#include "objects/object_records.hpp"

#include "objects/dependants/availability.hpp"
#include "objects/error_body.hpp"
#include "objects/kind_rules.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_shape.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/json_patch.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/validation.hpp"
#include "objects/write_plans.hpp"
#include "store/file_records.hpp"
#include "util/http_status.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <set>

namespace holdfast::api {
namespace {

constexpr char separator = '\n';

using index_rows = std::set<std::pair<std::string, std::string>>; ///< hidden prefix, key

index_rows rows_of(const kind& desc, std::string_view key, const json::value& object) {
  index_rows rows;
  for (const auto& index : desc.indexes)
    // Keys are unique in the store anyway and need no row.
    if (index.unique && index.path != desc.key_field)
      if (const auto own = json::text_at(object, index.path); !own.empty())
        rows.emplace(unique_prefix, unique_key(desc.name, index.name, own));
  for (const auto& ref : desc.references)
    for (const auto& name : referred(ref, object))
      rows.emplace(refs_prefix,
                   ref_head(ref.target, name) + std::string(desc.name) + separator + std::string(key));
  if (desc.rules->files)
    for (const auto& set : desc.rules->files(object))
      for (const auto& file : set)
        rows.emplace(refs_prefix, ref_head(file.prefix, file.path) + std::string(desc.name) + separator +
                                      std::string(key));
  return rows;
}

bool has_rows(const kind& desc) {
  return !desc.references.empty() ||
         std::any_of(desc.indexes.begin(), desc.indexes.end(),
                     [&](const auto& i) { return i.unique && i.path != desc.key_field; });
}

index_rows stored_rows(const transaction_draft& draft, const kind& desc, std::string_view key) {
  const auto doc = json::parse_stored(draft.get(desc.name, key));
  return doc ? rows_of(desc, key, *doc) : index_rows();
}

void replace_rows(transaction_draft& draft, const kind& desc, std::string_view key, const json::value* object,
                  const json::value* stored = nullptr) {
  if (!has_rows(desc))
    return;
  const auto before = stored ? rows_of(desc, key, *stored) : stored_rows(draft, desc, key);
  const auto after = object ? rows_of(desc, key, *object) : index_rows{};
  for (const auto& [prefix, row] : before)
    if (!after.contains({prefix, row}))
      draft.remove(prefix, row);
  for (const auto& [prefix, row] : after) {
    // Release 0.1.0 wrote no rows for the files that an object needs.
    if (before.contains({prefix, row}) && (!desc.rules->files || draft.exists(prefix, row)))
      continue;
    if (prefix == unique_prefix && draft.exists(prefix, row)) {
      const auto taken = row.substr(row.rfind('/') + 1);
      throw api_error({std::string(desc.name),
                       std::string(key),
                       "ValidationError",
                       {std::string(key) + ": Name " + taken + " is already in use"},
                       http_status::unprocessable_content});
    }
    draft.put(prefix, row, json::quoted(key));
  }
}

void put(transaction_draft& draft, const kind& desc, std::string_view key, json::value& object,
         json::allocator& memory, std::string_view bundle, bool read_only, const json::value* before) {
  if (desc.rules->complete)
    desc.rules->complete(desc.name, object, memory);
  // What is stored must be readable again under the limit of every other text.
  if (deeper_than(object, json::limits{}.depth))
    throw api_error(
        {std::string(desc.name),
         std::string(key),
         "ValidationError",
         {std::string(key) + ": nested more than " + std::to_string(json::limits{}.depth) + " deep"},
         http_status::unprocessable_content});
  const auto judged = validate_change(desc, key, object, draft);
  if (!judged.refusals_inherited)
    refuse_invalid(desc, key, judged.refused);
  rely(draft, judged);
  replace_rows(draft, desc, key, &object, before);
  server_fields fields;
  fields.bundle = bundle;
  fields.read_only = read_only;
  put_server_fields(desc, object, with_verdict(std::move(fields), judged), memory);
  draft.put(desc.name, key, json::compact(object));
}

} // namespace

std::string unique_key(std::string_view prefix, std::string_view index, std::string_view value) {
  return std::string(prefix) + '/' + std::string(index) + '/' + std::string(value);
}

void put_object(transaction_draft& draft, const kind& desc, std::string_view key, json::value& object,
                json::allocator& memory, std::string_view bundle, bool read_only) {
  put(draft, desc, key, object, memory, bundle, read_only, nullptr);
}

void put_over(transaction_draft& draft, const kind& desc, std::string_view key, json::value& object,
              json::allocator& memory, std::string_view bundle, const json::value& before) {
  put(draft, desc, key, object, memory, bundle, false, &before);
}

void remove_object(transaction_draft& draft, const kind& desc, std::string_view key) {
  replace_rows(draft, desc, key, nullptr);
  draft.remove(desc.name, key);
}

std::optional<name_pair> index_row(const kind& desc, std::string_view asked) {
  const auto colon = asked.find(':');
  const auto* index = colon == std::string_view::npos ? nullptr : desc.index(asked.substr(0, colon));
  if (!index || !index->unique)
    return std::nullopt;
  const auto wanted = asked.substr(colon + 1);
  if (index->path == desc.key_field)
    return name_pair{std::string(desc.name), stored_key(desc, wanted)};
  return name_pair{std::string(unique_prefix), unique_key(desc.name, index->name, wanted)};
}

std::optional<std::string> locate(const kind& desc, std::string_view asked, const msg::object_view& view) {
  auto key = stored_key(desc, asked);
  if (view.get(desc.name, key))
    return key;
  const auto place = index_row(desc, asked);
  const auto stored = place ? view.get(place->prefix, place->key) : nullptr;
  if (stored && place->prefix == desc.name)
    return place->key;
  const auto row = json::parse_stored(stored);
  return row ? std::optional(std::string(json::text(*row))) : std::nullopt;
}

std::optional<std::vector<std::string>> keys_by_index(const kind& desc, const index_desc& index,
                                                      std::string_view wanted, const msg::object_view& view) {
  std::vector<std::string> keys;
  if (!index.range_end.empty() || index.type == "list")
    return std::nullopt;
  if (index.path == desc.key_field)
    return std::vector{stored_key(desc, wanted)};
  if (wanted.empty() || index.type != "string") // rows hold texts as they were written, and no empty ones
    return std::nullopt;
  if (index.unique) {
    if (const auto row =
            json::parse_stored(view.get(unique_prefix, unique_key(desc.name, index.name, wanted))))
      keys.emplace_back(json::text(*row));
    return keys;
  }
  const auto ref = std::ranges::find(desc.references, index.path, &reference::path);
  if (ref == desc.references.end())
    return std::nullopt;
  return referring_keys(view, ref->target, wanted, desc.name);
}

bool each_param_holder(const msg::object_view& view, std::string_view param,
                       const std::function<bool(const kind&, std::string_view key, json::document&)>& visit) {
  const auto escaped = json_escaped(param);
  bool go_on = true;
  for (const auto& desc : all_kinds()) {
    if (!desc.has_params || !go_on)
      continue;
    view.scan(desc.name, "", [&](std::string_view key, const msg::object_ref& stored) {
      msg::work_meter::spend(32);
      if (!msg::find_param(*stored, escaped))
        return true;
      auto object = json::parse(stored->json);
      const auto* params = object ? json::member(*object, "Params") : nullptr;
      go_on = !params || !json::member(*params, param) || visit(desc, key, *object);
      return go_on;
    });
  }
  return go_on;
}

void rely(transaction_draft& draft, const verdict& judged) {
  for (const auto& [prefix, key, content] : judged.relied) {
    if (content)
      draft.expect_unchanged(prefix, key);
    else
      draft.expect_presence(prefix, key);
  }
}

} // namespace holdfast::api
