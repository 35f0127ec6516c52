#include "rebar/grants/content_grants.hpp"

#include "crypto/random.hpp"
#include "objects/model/reference_rows.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/grants/approver.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

constexpr std::string_view defaults_key = "defaults";

/// A machine with the assignments of both preferences. Its Description names their values.
json::document default_machine(const transaction_draft& draft) {
  const auto preference = [&draft](std::string_view name) {
    const auto doc = json::parse_stored(draft.get("preferences", name));
    return doc ? json::string_at(*doc, "Val") : std::string();
  };
  const auto workflow = preference("defaultWorkflow");
  const auto stage = preference("defaultStage");
  std::vector<std::string> tasks;
  for (const auto& one : {task_list{.workflow = workflow}, task_list{.stage = stage}})
    std::ranges::move(change_task_list(nullptr, one, false, task_sources_in(draft)).list.tasks,
                      std::back_inserter(tasks));
  json::document out(rapidjson::kObjectType);
  json::set_text(out, "Stage", stage.empty() ? "none" : stage, out.GetAllocator());
  json::set_text(out, "Description", workflow + "," + stage, out.GetAllocator());
  json::set_member(out, "Tasks", json::make_texts(tasks, out.GetAllocator()), out.GetAllocator());
  return out;
}

grant_record grants_of_defaults(const msg::object_view& view, const json::value& machine) {
  auto record = read_grants(view, defaults_key);
  const auto entries = assignments_of(machine);
  // Only an earlier release sets the preferences without this record.
  record.add_earlier(entries,
                     record.defaults == json::text_at(machine, "Description") ? entries : assignment_set());
  return record;
}

void check_switches(const msg::object_ref& before, const msg::object_ref& after) {
  for (const auto param : {trust_param, trust_discovery_param})
    if (is_switched_on(after, param) && !is_switched_on(before, param))
      throw api_error(claim_missing("the param " + std::string(param), "*", "*", "*"));
}

bool is_referenced(const msg::object_view& view, std::string_view prefix, std::string_view key) {
  bool found = prefix == "profiles" && key == "global";
  const auto head = ref_head(prefix, key);
  view.scan(refs_prefix, head, [&](std::string_view row, const msg::object_ref&) {
    found = found || row.starts_with(head);
    return false;
  });
  return found;
}

/// An approved profile or stage passes on the secure values of the profiles that it includes.
void check_included_profiles(const transaction_draft& draft, const identity& asker,
                             const msg::object_ref& before, const msg::object_ref& after) {
  const auto included = [](const msg::object_ref& object) {
    return object ? json::texts_at(projection({"Profiles"}).parse(*object), "Profiles")
                  : std::vector<std::string>();
  };
  const auto old = included(before);
  auto waiting = included(after);
  if (waiting == old || machines_are_trusted(draft.base()))
    return;
  if (is_machine(asker) && !asker.may("profiles", "getSecure", ""))
    throw api_error(claim_missing("the included profiles", "profiles", "getSecure", "*"));
  std::set<std::string> seen(old.begin(), old.end());
  seen.insert("global");
  for (std::size_t at = 0; at < waiting.size(); ++at) {
    msg::work_meter::spend(16);
    const auto text = draft.get("profiles", waiting[at]);
    if (!text || !seen.insert(waiting[at]).second)
      continue;
    const param_source source{{"profiles", waiting[at]}, msg::object_ref(*text, {}), {}};
    if (has_secure_value(source) && !may_decrypt(asker, source.name))
      throw api_error(claim_missing(asker.hidden("profiles", source.name.key)
                                        ? "secure values outside the tenant"
                                        : "the secure values of an included profile",
                                    "profiles", "getSecure", source.name.key));
    std::ranges::move(included(source.object), std::back_inserter(waiting));
  }
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): object_ref counts its references
}

/// Whoever writes a task's scripts can use its claims.
void note_edit(transaction_draft& draft, const identity& asker, std::string_view task) {
  constexpr std::size_t mark_size = 12;
  if (!holds_claims(draft.base(), asker, task_claims(draft.base(), task)))
    draft.put(grants_prefix, assignment("tasks", task), json::quoted(net::random_text(mark_size)));
}

/// For the tasks that name the template, also through other templates. A name that is computed goes unnoticed.
void note_template_edit(transaction_draft& draft, const identity& asker, std::string_view id) {
  std::set<std::string, std::less<>> affected{std::string(id)};
  const auto mentions = [&affected](std::string_view text) {
    msg::work_meter::spend(affected.size() * (1 + text.size() / 64));
    return std::ranges::any_of(affected, [text](const std::string& one) {
      return std::ranges::any_of(std::array{"\"", "\\\"", "`"}, [&](const char* quote) {
        return text.find(quote + one + quote) != std::string_view::npos;
      });
    });
  };
  for (std::size_t known = 0; std::exchange(known, affected.size()) != affected.size();)
    draft.scan("templates", [&](std::string_view key, std::string_view text) {
      if (!affected.contains(key) && mentions(text))
        affected.emplace(key);
    });
  draft.base().scan("tasks", "", [&](std::string_view key, const msg::object_ref& task) {
    if (mentions(msg::field_text(*task, "Templates")))
      note_edit(draft, asker, key);
    return true;
  });
}

} // namespace

grant_record default_grants(const transaction_draft& draft) {
  return grants_of_defaults(draft.base(), default_machine(draft.without_changes()));
}

void follow_defaults(transaction_draft& draft, const identity* asker, bool again) {
  const auto before = default_machine(draft.without_changes());
  const auto after = default_machine(draft);
  if (!again && json::equal(before, after))
    return;
  const auto old = grants_of_defaults(draft.base(), before);
  const auto known = assignments_of(before);
  approver client(draft.base(), asker, after);
  grant_record record;
  record.defaults = json::text_at(after, "Description");
  for (const auto& entry : assignments_of(after)) {
    const bool approves = !known.contains(entry) || (again && client.suffices(entry, client.grant(entry)) &&
                                                     !client.suffices(entry, old.grant_of(entry)));
    record.assignments[entry] = approves ? client.grant(entry) : old.grant_of(entry);
  }
  if (!json::equal(before, after) || draft.exists(grants_prefix, defaults_key))
    put_grants(draft, defaults_key, record);
}

void follow_granted_object(transaction_draft& draft, const identity* asker, std::string_view prefix,
                           std::string_view key) {
  const auto text = draft.get(prefix, key);
  if (!text && draft.exists(grants_prefix, assignment(prefix, key)))
    draft.remove(grants_prefix, assignment(prefix, key));
  const bool has_profiles = prefix == "profiles" || prefix == "stages";
  if (!text || asker == nullptr || asker->superuser() ||
      !(has_profiles || prefix == "tasks" || prefix == "templates"))
    return;
  const auto before = draft.base().get(prefix, key);
  const msg::object_ref after(*text, {});
  const auto changes = [&](std::string_view field) {
    return !before || msg::field_text(*before, field) != msg::field_text(*after, field);
  };
  if (prefix == "profiles" && key == "global")
    check_switches(before, after);
  if (has_profiles && !json::array_at(projection({"Profiles"}).parse(*after), "Profiles").empty() &&
      (before || is_referenced(draft.base(), prefix, key)))
    check_included_profiles(draft, *asker, before, after);
  if (prefix == "tasks" && changes("Templates"))
    note_edit(draft, *asker, key);
  if (prefix == "templates" && changes("Contents"))
    note_template_edit(draft, *asker, key);
}

} // namespace holdfast::api
