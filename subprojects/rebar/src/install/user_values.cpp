#include "rebar/install/user_values.hpp"

#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/grants/job_grants.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <map>

namespace holdfast::api {
namespace {

/// The value before and after; null where there is none.
using param_pairs = std::map<std::string_view, std::pair<const json::value*, const json::value*>>;

bool is_same_value(const json::value* left, const json::value* right) {
  const auto is_absent = [](const json::value* one) { return one == nullptr || one->IsNull(); };
  return is_absent(left) || is_absent(right) ? is_absent(left) == is_absent(right)
                                             : json::equal(*left, *right);
}

param_pairs changed_param_pairs(const json::value* before, const json::value& after) {
  param_pairs out;
  if (const auto* params = before != nullptr ? json::object_at(*before, "Params") : nullptr)
    for (const auto& [name, content] : params->GetObject())
      out[json::text(name)].first = &content;
  if (const auto* params = json::object_at(after, "Params"))
    for (const auto& [name, content] : params->GetObject())
      out[json::text(name)].second = &content;
  msg::work_meter::spend(8 * out.size());
  std::erase_if(out, [](const auto& one) { return is_same_value(one.second.first, one.second.second); });
  return out;
}

/// The entries of `list` that `other` lacks.
std::vector<std::string> names_missing_from(const std::vector<std::string>& other,
                                            std::vector<std::string> list) {
  msg::work_meter::spend(8 * (other.size() + list.size()));
  const std::set<std::string_view> present(other.begin(), other.end());
  std::erase_if(list, [&present](const std::string& one) { return present.contains(one); });
  return list;
}

void follow_user_profiles(json::document& row, bool by_machine, const std::vector<std::string>& was,
                          const std::vector<std::string>& is) {
  const bool differed = json::member(row, "Profiles") != nullptr;
  if (!by_machine && !differed)
    return;
  auto own = differed ? json::texts_at(row, "Profiles") : was;
  if (!by_machine) {
    own = names_missing_from(names_missing_from(is, was), std::move(own));
    std::ranges::move(names_missing_from(own, names_missing_from(was, is)), std::back_inserter(own));
  }
  if (own == is)
    row.EraseMember("Profiles");
  else
    json::set_member(row, "Profiles", json::make_texts(own, row.GetAllocator()), row.GetAllocator());
}

json::document user_row_of(const msg::object_view& view, msg::result<json::document> row) {
  return row && !machines_are_trusted(view) ? std::move(*row) : json::document();
}

} // namespace

bool is_user_only(const msg::object_view& view, std::string_view param) {
  // These decide from where a machine loads its kernel, and whose tasks it runs.
  if (param == "holdfast/api-url" || param == "holdfast/provisioner-url" || param == "holdfast/api-ca")
    return true;
  const auto stored = view.get("params", param);
  return stored && meta_value(projection({"Meta"}).parse(*stored), "holdfast/user-only") == "true";
}

void follow_user_values(transaction_draft& draft, const identity* asker, const json::value* before,
                        const json::value& after, std::string_view named) {
  const auto key = json::text_at(after, "Uuid");
  const bool by_machine = asker != nullptr && is_machine(*asker);
  const auto stored = draft.get(user_values_prefix, key);
  if (!by_machine && !stored)
    return;
  auto row = std::move(*json::parse(stored.value_or(R"({"Params":{}})")));
  auto& memory = row.GetAllocator();
  follow_user_profiles(row, by_machine,
                       before ? json::texts_at(*before, "Profiles") : std::vector<std::string>(),
                       json::texts_at(after, "Profiles"));
  auto& params = *json::member(row, "Params");
  if (!by_machine)
    params.EraseMember(json::make_text(named, memory));
  for (const auto& [name, values] : changed_param_pairs(before, after)) {
    if (const auto* own = json::member(params, name)) {
      if (!by_machine || is_same_value(own, values.second))
        params.EraseMember(json::make_text(name, memory));
    } else if (by_machine && is_user_only(draft.base(), name)) {
      json::set_member(params, name, values.first ? json::value(*values.first, memory) : json::value(),
                       memory);
    }
  }
  if (params.ObjectEmpty() && json::member(row, "Profiles") == nullptr) {
    if (stored)
      draft.remove(user_values_prefix, key);
  } else if (tracks_installations(draft.base())) {
    draft.put(user_values_prefix, key, json::compact(row));
    draft.forget_if_unchanged(user_values_prefix, key);
  }
}

json::document user_values_of(const transaction_draft& draft, std::string_view machine) {
  return user_row_of(draft.base(), json::parse_stored(draft.get(user_values_prefix, machine)));
}

json::document user_values_of(const msg::object_view& view, std::string_view machine) {
  return user_row_of(view, json::parse_stored(view.get(user_values_prefix, machine)));
}

std::vector<param_source> user_param_sources(const msg::object_view& view, const json::value& machine,
                                             const msg::object_ref& own, const json::value& values,
                                             std::string_view param) {
  json::document holder(rapidjson::kObjectType);
  auto& memory = holder.GetAllocator();
  json::set_text(holder, "Stage", json::text_at(machine, "Stage"), memory);
  const auto profiles = json::texts_at(json::member(values, "Profiles") ? values : machine, "Profiles");
  json::set_member(holder, "Profiles", json::make_texts(profiles, memory), memory);
  auto sources = inherited_param_sources(view, "machines", holder);
  const auto* params = json::object_at(values, "Params");
  const auto* replaced = params != nullptr ? json::member(*params, param) : nullptr;
  if (replaced == nullptr || !replaced->IsNull())
    sources.insert(sources.begin(), {{"machines", json::string_at(machine, "Uuid")},
                                     replaced ? msg::object_ref(json::compact(values), {}) : own,
                                     {}});
  return sources;
}

std::vector<std::string> machine_written(const json::value& values, const json::value& machine) {
  std::vector<std::string> out;
  if (const auto* params = json::object_at(values, "Params"))
    for (const auto& [name, content] : params->GetObject())
      out.push_back(assignment("params", json::text(name)));
  if (json::member(values, "Profiles") == nullptr)
    return out;
  const auto own = json::texts_at(values, "Profiles");
  const auto now = json::texts_at(machine, "Profiles");
  for (const auto& names : {names_missing_from(own, now), names_missing_from(now, own)})
    for (const auto& name : names)
      out.push_back(assignment("profiles", name));
  return out;
}

} // namespace holdfast::api
