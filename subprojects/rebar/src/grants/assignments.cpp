#include "rebar/grants/assignments.hpp"

#include "objects/access/ownership.hpp"
#include "objects/object_defaults.hpp"
#include "rebar/grants/approver.hpp"
#include "rebar/grants/content_grants.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/jobs/job_machine.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace holdfast::api {
namespace {

bool same_field(const json::value& left, const json::value& right, std::string_view name) {
  const auto* one = json::member(left, name);
  const auto* other = json::member(right, name);
  return one && other && json::equal(*one, *other);
}

using entry_counts = std::map<std::string_view, std::ptrdiff_t>;

/// By how many each entry occurs more often in `after`.
entry_counts added_entries(std::span<const json::value> before, std::span<const json::value> after) {
  msg::work_meter::spend(8 * (before.size() + after.size()));
  entry_counts out;
  for (const auto& entry : after)
    ++out[json::text(entry)];
  for (const auto& entry : before)
    --out[json::text(entry)];
  std::erase_if(out, [](const auto& one) { return one.second <= 0; });
  return out;
}

/// The grant for another run. A client that can approve it does not thereby approve what it has not seen.
assignment_grant repeated_grant(assignment_grant old, assignment_grant own, grant_limit otherwise) {
  if (old.approved && own.approved)
    return {std::move(own.approved), old.limit == grant_limit::discovered ? old.limit : grant_limit::none,
            std::move(old.edit)};
  if (old.approved && old.limit != grant_limit::discovered)
    old.limit = std::max(old.limit, otherwise);
  return old;
}

/// Stores the record, and lists in the machine's Meta what it leaves without a full grant.
void store_grants(transaction_draft& draft, grant_record& record, approver& client, json::value& machine,
                  json::allocator& memory) {
  record.unapproved.clear();
  for (const auto& [entry, grant] : record.assignments)
    if (client.needs_attention(entry, grant))
      record.unapproved.insert(entry);
  const auto list = fmt::to_string(fmt::join(record.unapproved, ","));
  auto& meta = *json::member(machine, "Meta");
  if (list.empty())
    meta.EraseMember(json::make_text(unapproved_key, memory));
  else
    json::set_text(meta, unapproved_key, list, memory);
  const auto key = assignment("machines", json::text_at(machine, "Uuid"));
  const bool is_idle =
      record.assignments.size() == 1 && record.grant_of("stages/none").approved && !record.self_reported;
  if (!is_idle || draft.exists(grants_prefix, key))
    put_grants(draft, key, record);
}

bool trusts_discovery(const msg::object_view& view) {
  return is_switched_on(view.get("profiles", "global"), trust_discovery_param);
}

bool has_default_workflow(const msg::object_view& view, const json::value& machine) {
  const auto workflow = json::text_at(machine, "Workflow");
  return !workflow.empty() && workflow == pref_value(view, "defaultWorkflow", "");
}

grant_record grants_of_new_machine(const transaction_draft& draft, const write_request& request,
                                   const json::value& machine, approver& client) {
  const auto& view = draft.base();
  const bool in_default_workflow = has_default_workflow(view, machine);
  const bool in_default_stage = json::text_at(machine, "Workflow").empty() &&
                                json::text_at(machine, "Stage") == pref_value(view, "defaultStage", "");
  grant_record defaults;
  bool chosen = true;
  if (request.desc != nullptr && (in_default_workflow || in_default_stage)) {
    defaults = default_grants(draft);
    chosen = !json::text_at(decode_object(*request.desc, request.method, request.body),
                            in_default_workflow ? "Workflow" : "Stage")
                  .empty();
  }
  grant_record record;
  for (const auto& entry : assignments_of(machine)) {
    auto& grant = record.assignments[entry] = client.grant(entry);
    if (!defaults.assignments.contains(entry))
      continue;
    // A creator approves only what it has named itself.
    const bool entitled = client.suffices(entry, grant);
    if (entitled ? chosen : !in_default_workflow)
      continue;
    grant = defaults.grant_of(entry);
    if (grant.approved && !entitled && !trusts_discovery(view))
      grant.limit = grant_limit::discovered;
  }
  return record;
}

/// Replacing the Meta or the whole machine also drops the list, but says nothing about it.
bool changes_only_unapproved_list(const write_request& request) {
  const auto steps = json::parse(request.method == "PATCH" && !request.declarative ? request.body : "");
  return steps && steps->IsArray() && std::all_of(steps->Begin(), steps->End(), [](const json::value& step) {
           const auto path = json::text_at(step, "path");
           return json::text_at(step, "op") == "test" || path == fmt::format("/{}", unapproved_key) ||
                  path == fmt::format("/Meta/{}", unapproved_key);
         });
}

/// What one write does to the assignments of an existing machine.
class assignment_change {
public:
  assignment_change(const transaction_draft& draft, const write_request& request, const json::value& before,
                    const json::value& after, bool chose_tasks)
      : view_(draft.base()),
        added_(added_entries(json::array_at(before, "Tasks"), json::array_at(after, "Tasks"))),
        repeated_(added_entries(unfinished_entries(view_, before), unfinished_entries(view_, after))),
        to_approve_(unapproved_of(before)), chose_tasks_(chose_tasks),
        new_list_(!same_field(before, after, "Workflow") ||
                  (json::text_at(after, "Workflow").empty() && !same_field(before, after, "Stage"))) {
    for (const auto& entry : unapproved_of(after))
      to_approve_.erase(entry);
    if (!to_approve_.empty() && !changes_only_unapproved_list(request))
      to_approve_.clear();
    const auto* asker = request.asker;
    const bool by_machine = is_own_object(asker, "machines", json::text_at(after, "Uuid"));
    // Another bootenv may publish the machine's token.
    const auto is_boot_env = [](const auto& one) { return one.first.starts_with("bootenv:"); };
    if (!by_machine && (!same_field(before, after, "BootEnv") || std::ranges::any_of(added_, is_boot_env)))
      repeated_ = added_entries({}, unfinished_entries(view_, after));
    if (by_machine && !json::flag_at(before, "WorkflowComplete"))
      repeat_limit_ = grant_limit::restarted;
    if (!repeated_.empty() && has_default_workflow(view_, after))
      defaults_ = default_grants(draft);
    const auto position = [](const json::value& machine) { return task_list_of(machine).current; };
    rewound_ = !by_machine && position(after) < position(before);
    const auto job = current_job(view_, before);
    withdraws_job_ =
        job && !json::array_at(*job, "ExtraClaims").empty() && json::text_at(*job, "State") != "finished" &&
        (new_list_ || position(before) != position(after) || !same_field(before, after, "CurrentJob") ||
         (repeated_.contains(json::text_at(*job, "Task")) && asker != nullptr && !asker->superuser()));
  }

  [[nodiscard]] bool withdraws_job() const { return withdraws_job_; }

  [[nodiscard]] assignment_grant grant_after(const std::string& entry, const grant_record& before,
                                             approver& client) const {
    const auto [kind, name] = split_assignment(entry);
    const bool is_task = kind == "tasks";
    if (!before.assignments.contains(entry))
      return is_task && !chose_tasks_ && !new_list_ ? assignment_grant() : client.grant(entry);
    auto old = before.grant_of(entry);
    const bool assigned =
        (new_list_ && kind != "profiles") || (is_task && chose_tasks_ && added_.contains(name));
    if (assigned || to_approve_.contains(entry))
      if (auto own = client.grant(entry); !old.approved || client.suffices(entry, own))
        return own;
    if (!is_task || !(repeated_.contains(name) || (rewound_ && old.limit >= grant_limit::restarted)))
      return old;
    auto own = client.grant(entry);
    // Any client that can register a machine gets as much of the default workflow.
    if (auto usual = defaults_.grant_of(entry); usual.approved && !client.suffices(entry, own)) {
      usual.limit = trusts_discovery(view_) ? grant_limit::none : grant_limit::discovered;
      return old.approved ? usual : old;
    }
    return repeated_grant(std::move(old), std::move(own), repeat_limit_);
  }

private:
  const msg::object_view& view_;
  entry_counts added_;
  entry_counts repeated_; ///< will run more often than before
  assignment_set to_approve_;
  grant_record defaults_; ///< empty unless the machine repeats the default workflow
  grant_limit repeat_limit_ = grant_limit::repeated;
  bool chose_tasks_;
  bool new_list_;
  bool rewound_ = false; ///< by a user, who thereby decides on earlier repetitions too
  bool withdraws_job_ = false;
};

void number_profiles(grant_record& record, const grant_record& before) {
  record.serial = before.serial;
  for (const auto& one : record.assignments) {
    const auto [kind, name] = split_assignment(one.first);
    if (kind != "profiles")
      continue;
    if (!before.assignments.contains(one.first))
      record.profile_serials.emplace(name, ++record.serial);
    else if (const auto known = before.profile_serials.find(name); known != before.profile_serials.end())
      record.profile_serials.insert(*known);
  }
}

[[noreturn]] void refuse_approval(const std::string& machine, std::string_view what,
                                  std::string_view needed) {
  throw api_error({"machines",
                   machine,
                   "AUTH",
                   {fmt::format("Approving {} needs {}; ask a superuser. Nothing was changed", what, needed)},
                   http_status::forbidden});
}

} // namespace

void follow_assignments(transaction_draft& draft, const write_request& request, const json::value* before,
                        json::value& after, json::allocator& memory, bool chose_tasks) {
  constexpr std::array watched{"Tasks",   "Profiles",    "Stage",      "Workflow",
                               "BootEnv", "CurrentTask", "CurrentJob", "HardwareAddrs"};
  const auto unchanged = [&](std::string_view field) { return before && same_field(*before, after, field); };
  if (before && unapproved_list(*before) == unapproved_list(after) && std::ranges::all_of(watched, unchanged))
    return;
  const auto& view = draft.base();
  approver client(view, request.asker, after);
  const auto old = before ? machine_grants(view, *before) : grant_record();
  auto record = before ? grant_record() : grants_of_new_machine(draft, request, after, client);
  if (before) {
    const assignment_change change(draft, request, *before, after, chose_tasks);
    for (const auto& entry : assignments_of(after))
      record.assignments[entry] = change.grant_after(entry, old, client);
    if (change.withdraws_job()) {
      auto job = current_job(view, *before);
      withdraw_job_claims(*job, job->GetAllocator());
      draft.put("jobs", json::text_at(*before, "CurrentJob"), json::compact(*job));
    }
  }
  number_profiles(record, old);
  record.self_reported =
      unchanged("HardwareAddrs") ? old.self_reported : request.asker != nullptr && is_machine(*request.asker);
  store_grants(draft, record, client, after, memory);
}

void follow_job_grants(transaction_draft& draft, const identity* asker, const json::value& before,
                       json::value* after, json::allocator& memory) {
  const auto unchanged = [&](std::string_view field) { return after && same_field(before, *after, field); };
  const bool same_task = unchanged("Machine") && unchanged("Task") && unchanged("CurrentIndex");
  if (!same_task && unchanged("ExtraClaims"))
    withdraw_job_claims(*after, memory);
  if (json::text_at(before, "State") != "finished" || (same_task && unchanged("State")))
    return;
  job_machine machine(draft, json::string_at(before, "Machine"));
  if (!machine || json::text_at(*machine, "CurrentJob") != json::text_at(before, "Uuid") ||
      !is_for_current_task(*machine, before))
    return;
  const auto entry = assignment("tasks", json::text_at(before, "Task"));
  approver client(draft.base(), asker, *machine);
  auto record = machine_grants(draft.base(), *machine);
  record.assignments[entry] =
      repeated_grant(record.grant_of(entry), client.grant(entry), grant_limit::repeated);
  store_grants(draft, record, client, *machine, machine->GetAllocator());
  machine.put_plain(draft);
}

write_plan plan_approval(const msg::view_ptr& view, const write_request& request) {
  transaction_draft draft(view);
  const auto key = locate(*request.desc, request.key, *view).value_or("");
  job_machine machine(draft, key);
  if (!machine)
    throw api_error(not_found(request.method, "machines", request.key));
  request.check("update:/Meta", key);
  approver client(*view, request.asker, *machine);
  auto record = machine_grants(*view, *machine);
  for (auto& [entry, grant] : record.assignments) {
    auto own = client.grant(entry);
    const bool is_listed = client.needs_attention(entry, grant);
    if (is_listed && client.needs_attention(entry, own))
      refuse_approval(key, entry, client.missing_permission(entry));
    if (own.approved && (is_listed || !grant.approved || grant.limit == grant_limit::repeated ||
                         (client.suffices(entry, own) && !client.suffices(entry, grant)) ||
                         contains_all(own.approved->claims, grant.approved->claims)))
      grant = std::move(own);
  }
  if (draft.exists(user_values_prefix, key)) {
    if (is_machine(*request.asker))
      refuse_approval(key, "the params and profiles that a machine has written", "a user's permissions");
    for (const auto* action : {"update:/Params", "update:/Profiles"})
      request.check(action, key);
    draft.remove(user_values_prefix, key);
  }
  store_grants(draft, record, client, *machine, machine->GetAllocator());
  machine.put_plain(draft);
  draft.expect_unchanged("machines", key);
  return {draft.take(), http_status::ok,
          request.asker->may("machines", "get", key) && request.asker->may("users", "list", "")
              ? shown_grants(std::move(record))
              : "{}"};
}

std::string shown_grants(grant_record record) {
  grant_record shown;
  shown.assignments = std::move(record.assignments);
  shown.unapproved = std::move(record.unapproved);
  std::erase_if(shown.assignments, [](const auto& one) { return !one.second.approved; });
  return to_json(shown);
}

std::vector<std::string> assignment_warnings(const json::value& machine, const transaction_draft& draft) {
  const auto list = unapproved_list(machine);
  if (list.empty() || machines_are_trusted(draft.base()))
    return {};
  return {fmt::format("These assignments lack extra claims or secure values until a superuser runs `holdfast "
                      "machines approve {}`: {}",
                      json::text_at(machine, "Uuid"), list)};
}

} // namespace holdfast::api
