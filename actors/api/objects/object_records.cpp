#include "actors/api/objects/object_records.hpp"

#include "actors/api/http/error_body.hpp"
#include "actors/api/objects/kind_rules.hpp"
#include "actors/api/objects/name_rules.hpp"
#include "actors/api/objects/object_shape.hpp"
#include "actors/api/objects/validation.hpp"
#include "actors/api/text/json_patch.hpp"
#include "actors/api/text/stored_json.hpp"
#include "net/http/http_status.hpp"
#include "store/file_records.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <cstring>
#include <deque>
#include <set>

namespace holdfast::api {
namespace {

/// Reverse references live in the store as `_refs` objects "target\nkey\nprefix\nkey", so that a new or
/// deleted object finds those who name it without a scan of every prefix.
constexpr std::string_view refs_prefix = "_refs";
constexpr char separator = '\n';
constexpr std::size_t most_settled = 20000;

using index_rows = std::set<std::pair<std::string, std::string>>; ///< hidden prefix, key

std::string ref_head(std::string_view target, std::string_view key) {
  return std::string(target) + separator + std::string(key) + separator;
}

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

/// Makes the write fail when an object that the verdict depends on is gone or changed by then.
void rely(transaction_draft& draft, const verdict& judged) {
  for (const auto& [prefix, key, content] : judged.relied) {
    if (content)
      draft.expect_unchanged(prefix, key);
    else
      draft.expect_presence(prefix, key);
  }
}

void store(transaction_draft& draft, const kind& desc, std::string_view key, json::value& object,
           json::allocator& memory, const verdict& judged, server_fields fields) {
  fields.validated = judged.refused.empty();
  fields.errors = judged.refused;
  fields.errors.insert(fields.errors.end(), judged.errors.begin(), judged.errors.end());
  fields.available = fields.errors.empty();
  put_server_fields(desc, object, fields, memory);
  draft.put(desc.name, key, json::compact(object));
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
  if (!judged.refused.empty() && !judged.refusals_inherited)
    throw api_error({std::string(desc.name), std::string(key), "ValidationError", judged.refused,
                     http_status::unprocessable_content});
  rely(draft, judged);
  replace_rows(draft, desc, key, &object, before);
  server_fields fields;
  fields.bundle = bundle;
  fields.read_only = read_only;
  store(draft, desc, key, object, memory, judged, std::move(fields));
}

enum class standing { absent, unavailable, available };

standing standing_of(std::optional<std::string_view> text) {
  if (!text)
    return standing::absent;
  // Stored objects are compact and begin with the validation group.
  return text->substr(0, 64).find("\"Available\":false") == std::string_view::npos ? standing::available
                                                                                   : standing::unavailable;
}

standing standing_before(const transaction_draft& draft, std::string_view prefix, std::string_view key) {
  const auto stored = draft.base().get(prefix, key);
  return standing_of(stored ? std::optional<std::string_view>(stored->json) : std::nullopt);
}

std::vector<name_pair> referrers(const transaction_draft& draft, std::string_view target,
                                 std::string_view key) {
  const auto head = ref_head(target, key);
  std::vector<name_pair> out;
  draft.base().scan(refs_prefix, head, [&](std::string_view row, const msg::object_ref&) {
    if (row.substr(0, head.size()) != head)
      return false;
    const auto rest = row.substr(head.size());
    const auto at = rest.find(separator);
    if (at != std::string_view::npos)
      out.push_back({std::string(rest.substr(0, at)), std::string(rest.substr(at + 1))});
    return true;
  });
  draft.each_put(refs_prefix, head, [&](std::string_view row) {
    const auto rest = row.substr(head.size());
    const auto at = rest.find(separator);
    out.push_back({std::string(rest.substr(0, at)), std::string(rest.substr(at + 1))});
  });
  return out;
}

/// Judges one stored object again. True when it changed.
bool judge_again(transaction_draft& draft, const name_pair& who) {
  msg::work_meter::spend();
  const auto* desc = find_kind(who.prefix);
  const auto text = draft.get(who.prefix, who.key);
  auto doc = json::parse_stored(text);
  if (!desc || !doc)
    return false;
  const auto judged = validate_change(*desc, who.key, *doc, draft);
  const std::string before(*text);
  store(draft, *desc, who.key, *doc, doc->GetAllocator(), judged, get_server_fields(*doc));
  if (*draft.get(who.prefix, who.key) != before) {
    rely(draft, judged);
    return true;
  }
  draft.forget_if_unchanged(who.prefix, who.key);
  return false;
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

void settle_references(transaction_draft& draft) {
  bool any_standing_changed = false;
  draft.each_change([&draft, &any_standing_changed](std::string_view prefix, std::string_view key, bool) {
    if (standing_of(draft.get(prefix, key)) != standing_before(draft, prefix, key))
      any_standing_changed = true;
  });
  if (!any_standing_changed)
    return;
  std::deque<name_pair> work;
  draft.each_change([&](std::string_view prefix, std::string_view key, bool) {
    if (!is_hidden_prefix(prefix) || !msg::public_name(prefix).empty())
      work.push_back({std::string(prefix), std::string(key)});
  });
  std::map<std::pair<std::string, std::string>, standing> told;
  std::size_t judged = 0;
  while (!work.empty() && judged < most_settled) {
    constexpr std::uint64_t a_target = 32;
    msg::work_meter::spend(a_target);
    const auto target = std::move(work.front());
    work.pop_front();
    const auto now = standing_of(draft.get(target.prefix, target.key));
    const auto [known, fresh] =
        told.try_emplace({target.prefix, target.key}, standing_before(draft, target.prefix, target.key));
    // Referring objects are judged by whether this one is there and available. Without a change of that they
    // stay as they are.
    if (known->second == now)
      continue;
    known->second = now;
    for (auto& who : referrers(draft, target.prefix, target.key)) {
      ++judged;
      if (judge_again(draft, who))
        work.push_back(std::move(who));
    }
  }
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
  const auto head = ref_head(ref->target, wanted) + std::string(desc.name) + separator;
  view.scan(refs_prefix, head, [&](std::string_view row, const msg::object_ref&) {
    constexpr std::uint64_t a_row = 8;
    msg::work_meter::spend(a_row);
    if (row.starts_with(head))
      keys.emplace_back(row.substr(head.size()));
    return row.starts_with(head);
  });
  return keys;
}

bool each_param_holder(const msg::object_view& view, std::string_view param,
                       const std::function<bool(const kind&, std::string_view key, json::document&)>& visit) {
  const auto member_text = json::quoted(param) + ':';
  bool go_on = true;
  for (const auto& desc : all_kinds()) {
    if (!desc.has_params || !go_on)
      continue;
    view.scan(desc.name, "", [&](std::string_view key, const msg::object_ref& stored) {
      msg::work_meter::spend(1 + stored->json.size() / 32);
      if (::memmem(stored->json.data(), stored->json.size(), member_text.data(), member_text.size()) ==
          nullptr)
        return true;
      auto object = json::parse(stored->json);
      const auto* params = object ? json::member(*object, "Params") : nullptr;
      go_on = !params || !json::member(*params, param) || visit(desc, key, *object);
      return go_on;
    });
  }
  return go_on;
}

} // namespace holdfast::api
