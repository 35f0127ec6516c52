#include "tools/holdfast/apply/field_changes.hpp"

#include <algorithm>
#include <map>

namespace holdfast::cli {

namespace {

/// Null counts as absent.
std::optional<std::string> comparable_text(const value* v) {
  return v == nullptr || v->IsNull() ? std::nullopt : std::optional(to_compact(sorted(*v)));
}

void note_difference(field_changes& out, field_change change, const value* before, const value* after) {
  change.before = comparable_text(before);
  change.after = comparable_text(after);
  if (change.before == change.after || (change.before && change.after && json::equal(*before, *after)))
    return;
  change.secret = (change.before && is_sealed_value(*before)) || (change.after && is_sealed_value(*after));
  out.push_back(std::move(change));
}

void compare_keys(field_changes& out, const std::string& field, const value* stored, const value& wanted,
                  bool prune) {
  std::map<std::string, std::pair<const value*, const value*>> keys;
  if (wanted.IsObject())
    for (const auto& [key, after] : wanted.GetObject())
      keys[string_of(key)].second = &after;
  if (stored != nullptr && stored->IsObject())
    for (const auto& [key, before] : stored->GetObject())
      if (prune || wanted.IsNull() || keys.contains(string_of(key)))
        keys[string_of(key)].first = &before;
  for (const auto& [key, values] : keys)
    note_difference(out, {field, key, {}, {}}, values.first, values.second);
}

} // namespace

bool is_sealed_value(const value& v) {
  return v.IsObject() && v.MemberCount() == 3 && v.HasMember("Key") && v.HasMember("Nonce") &&
         v.HasMember("Payload");
}

field_changes changes_between(const value& stored, const value& wanted, pruned_maps prune) {
  field_changes out;
  for (const auto& [name, after] : wanted.GetObject()) {
    const auto field = string_of(name);
    if (field == "Params" || field == "Meta")
      compare_keys(out, field, json::member(stored, field), after,
                   prune == pruned_maps::all || (prune == pruned_maps::params && field == "Params"));
    else
      note_difference(out, {field, {}, {}, {}}, json::member(stored, field), &after);
  }
  return out;
}

std::vector<std::string> keep_machine_progress(field_changes& changes, const value& stored,
                                               const value& wanted) {
  constexpr std::string_view progress[] = {"Stage", "BootEnv", "Tasks", "Context", "OS", "Runnable"};
  const auto workflow = json::text_at(wanted.HasMember("Workflow") ? wanted : stored, "Workflow");
  const bool leaves_workflow = workflow != json::text_at(stored, "Workflow");
  const bool has_run = !json::text_at(stored, "CurrentJob").empty();
  std::vector<std::string> kept;
  if (workflow.empty() && (leaves_workflow || !has_run))
    return kept;
  std::erase_if(changes, [&](const field_change& one) {
    const bool holds_back = one.field == "Runnable" && one.after == "false" && !has_run;
    if (holds_back || std::ranges::count(progress, one.field) == 0)
      return false;
    kept.push_back(one.field);
    return true;
  });
  return kept;
}

bool is_within_plan(const field_changes& now, const field_changes& planned) {
  std::map<std::string, const field_change*> by_name;
  for (const auto& one : planned)
    by_name[one.name()] = &one;
  return std::ranges::all_of(now, [&by_name](const field_change& one) {
    const auto found = by_name.find(one.name());
    return found != by_name.end() && found->second->before == one.before;
  });
}

field_changes effective_changes(field_changes changes, const value& result) {
  for (auto& one : changes) {
    const auto* stored = json::member(result, one.field);
    if (!one.needs_sealing)
      one.after = comparable_text(one.key && stored != nullptr ? json::member(*stored, *one.key) : stored);
  }
  std::erase_if(changes, [](const field_change& one) { return one.before == one.after; });
  return changes;
}

document with_changes(const value& object, const field_changes& changes) {
  document out;
  auto& memory = out.GetAllocator();
  out.CopyFrom(object, memory);
  for (const auto& one : changes) {
    if (one.key && json::object_at(out, one.field) == nullptr)
      json::set_member(out, one.field, value(rapidjson::kObjectType), memory);
    value& parent = one.key ? *json::member(out, one.field) : out;
    const auto name = one.key.value_or(one.field);
    if (one.after)
      json::set_member(parent, name, value(parse_json(*one.after, "a value"), memory), memory);
    else
      parent.EraseMember(string_value(name, memory));
  }
  return out;
}

} // namespace holdfast::cli
