// The kinds of objects that have rules of their own (objects/kind_rules.hpp). A new kind needs a row in
// kind_table.cpp, its fields in store/kind_fields.hpp, and a row here only if it has such
// rules.
#include "objects/delete_rules.hpp"
#include "objects/kind_rules.hpp"
#include "objects/object_defaults.hpp"
#include "rebar/boot/images.hpp"
#include "rebar/content/content_layers.hpp"
#include "rebar/content/feature_flags.hpp"
#include "rebar/default_rules.hpp"
#include "rebar/grants/assignments.hpp"
#include "rebar/install/installation.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/jobs/job_rules.hpp"
#include "rebar/jobs/machine_progress.hpp"
#include "rebar/kind_table.hpp"
#include "rebar/machines/boot_progress.hpp"
#include "rebar/network/machine_addresses.hpp"
#include "rebar/network/network_rules.hpp"
#include "rebar/own_checks.hpp"
#include "rebar/params/secure_values.hpp"
#include "rebar/render/template_checks.hpp"
#include "util/json_texts.hpp"

#include <map>

namespace holdfast::api {
namespace {

using rules_table = std::map<std::string_view, kind_rules>;

std::vector<std::string> stored_template_warnings(const json::value& object, const transaction_draft& draft) {
  // Stages and bootenvs are checked alike, and so are tasks but for their links, which they do not use.
  return template_warnings(json::member(object, "ID") ? "templates" : "bootenvs", object,
                           [&draft](std::string_view id) { return draft.exists("templates", id); });
}

void check_template_inputs(transaction_draft&, const write_request& request, const json::value* before,
                           json::value& after, json::allocator&) {
  if (request.strict)
    require_parsable_templates(*request.desc, before, after);
}

std::vector<std::string> machine_warnings(const json::value& machine, const transaction_draft& draft) {
  auto out = hardware_address_defects({}, machine, draft);
  std::ranges::move(assignment_warnings(machine, draft), std::back_inserter(out));
  return out;
}

std::optional<std::string> machine_override_advice(std::string_view field, const json::value& sent,
                                                   const json::value& machine) {
  if (field == "Runnable")
    return sent.IsTrue() ? "A change of bootenv clears it, so that no task runs in the old system. Reboot the "
                           "machine unless its agent does, and the new system sets it"
                         : "To hold a new machine, set Runnable in a second write";
  const auto* position = json::member(machine, "CurrentTask");
  if (field != "CurrentTask" || position == nullptr || !position->IsInt64() || !sent.IsInt64())
    return "";
  if (sent.GetInt64() == -1 && position->GetInt64() > 0)
    return "That repeats only the tasks of the present bootenv. To run the whole workflow again, set CurrentTask "
           "to 0, or use holdfast machines reinstall";
  const auto is_start = [](const json::value& at) { return at.GetInt64() == 0 || at.GetInt64() == -1; };
  if (is_start(sent) && is_start(*position))
    return std::nullopt;
  return "";
}

/// An agent runs no task while its machine is not Available, although only booting needs the contents of an ISO.
bool keeps_running(const json::value& machine, std::string_view kind, std::string_view name,
                   const transaction_draft& draft) {
  return !json::array_at(machine, "Tasks").empty() && lacks_only_iso_contents(draft, kind, name);
}

std::optional<write_plan> check_deleted_reservation(transaction_draft& draft, const write_request& request,
                                                    std::string_view, const json::value& reservation) {
  refuse_foreign_reservation(draft.base(), request.asker, reservation);
  return std::nullopt;
}

std::optional<write_plan> forget_machine(transaction_draft& draft, const write_request& request,
                                         std::string_view key, const json::value& machine) {
  draft.expect_unchanged(boot_progress_prefix, key); // also if there is none: the boot port may be creating it
  draft.remove(boot_progress_prefix, key);
  for (const auto prefix : {installations_prefix, user_values_prefix})
    if (draft.exists(prefix, key))
      draft.remove(prefix, key);
  return end_current_job(draft, request, key, machine);
}

void note_idle_plugin(std::string_view, json::value& plugin, json::allocator& memory) {
  if (json::array_at(plugin, "PluginErrors").empty())
    json::set_member(plugin, "PluginErrors", json::make_texts({"This server does not run plugins"}, memory), memory);
}

rules_table special_rules() {
  return {
      {"bootenvs",
       {.defects = boot_env_defects, .files = boot_env_files, .check_delete = refuse_preferred_boot_env}},
      {"jobs",
       {.create = plan_new_job,
        .written = follow_job_state,
        .defects = job_defects,
        .check_delete = refuse_open_job,
        .deleting = delete_job_log,
        .actions = {"log"}}},
      {"leases", {.written = follow_lease}},
      {"machines",
       {.fill = fill_new_machine,
        .written = follow_machine,
        .complete = add_feature_flags,
        .defects = machine_defects,
        .warnings = machine_warnings,
        .audit = hardware_address_defects,
        .tolerates = keeps_running,
        .deleting = forget_machine,
        .actions = {"updateTaskList", "token", "whoami"},
        .override_advice = machine_override_advice}},
      {"params", {.written = seal_existing_values, .defects = param_defects, .warnings = param_warnings}},
      {"plugins", {.complete = note_idle_plugin, .defects = plugin_defects}},
      {"reservations",
       {.written = check_reservation,
        .complete = complete_reservation,
        .warnings = reservation_warnings,
        .audit = reservation_defects,
        .deleting = check_deleted_reservation}},
      {"roles", {.check_delete = refuse_used_role}},
      {"stages", {.fill = fill_new_stage, .check_delete = refuse_preferred_stage}},
      {"subnets",
       {.fill = fill_new_subnet,
        .written = check_subnet,
        .complete = complete_subnet,
        .audit = subnet_defects,
        .check_delete = refuse_used_subnet}},
      {"tasks", {.complete = add_feature_flags, .defects = task_defects}},
      {"tenants", {.defects = tenant_defects, .check_delete = refuse_used_tenant}},
      {"users", {.fill = fill_new_user, .actions = {"token", "password"}}},
      {"workflows", {.check_delete = refuse_preferred_workflow}},
  };
}

} // namespace

const kind_rules& rules_of(std::string_view kind) {
  // An object of any kind may cover one of a content pack.
  static const kind_rules ordinary{.deleted = restore_lower_layer};
  static const rules_table special = [] {
    auto table = special_rules();
    for (const std::string_view name : {"bootenvs", "stages", "tasks", "templates"}) {
      table[name].written = check_template_inputs;
      table[name].warnings = stored_template_warnings;
    }
    for (auto& [name, rules] : table)
      rules.deleted = ordinary.deleted;
    return table;
  }();
  const auto found = special.find(kind);
  return found == special.end() ? ordinary : found->second;
}

} // namespace holdfast::api
