#include "rebar/jobs/machine_progress.hpp"

#include "objects/access/ownership.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/validation.hpp"
#include "rebar/boot/images.hpp"
#include "rebar/grants/assignments.hpp"
#include "rebar/install/order_rules.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/machines/boot_progress.hpp"
#include "rebar/network/machine_addresses.hpp"
#include "util/json_texts.hpp"
#include "util/shell_word.hpp"

namespace holdfast::api {
namespace {

/// The write fails when a stage that it took tasks from is another by then.
task_sources sources_in(transaction_draft& draft) {
  auto sources = task_sources_in(draft);
  sources.stage = [&draft, find = sources.stage](const std::string& name) {
    auto stage = find(name);
    if (stage)
      draft.expect_unchanged("stages", name);
    return stage;
  };
  return sources;
}

/// A machine may go on in a bootenv whose ISO is unusable, but must not be erased for one that it cannot boot.
std::vector<std::string> unbootable_assignments(const transaction_draft& draft, const task_list& was,
                                                const task_list& is) {
  constexpr std::string_view head = "bootenv:";
  std::set<std::string> entered{is.boot_env};
  if (is.workflow != was.workflow)
    for (const auto& entry : is.tasks)
      if (entry.starts_with(head))
        entered.insert(entry.substr(head.size()));
  std::vector<std::string> out;
  if (entered.size() > 1 || is.boot_env != was.boot_env)
    for (const auto& name : entered)
      if (!is_available(draft.get("bootenvs", name).value_or("")) && lacks_only_iso_contents(draft, "bootenvs", name))
        out.push_back("BootEnv " + name + " is not available");
  return out;
}

/// Leaves the machine as it is where a file would install it again.
void keep_installed_system(transaction_draft& draft, const task_list& was, task_list& next, json::value& machine,
                           json::allocator& memory) {
  const auto key = json::string_at(machine, "Uuid");
  draft.warn(json::string_at(machine, "Name") +
             " has already been through this installation, so it is not installed again and keeps its Workflow, "
             "Stage and BootEnv. To erase it, run `holdfast machines " +
             (next.workflow.empty() ? "bootenv " + key + ' ' + util::shell_word(next.boot_env)
                                    : "reinstall " + key + " --workflow " + util::shell_word(next.workflow)) +
             '`');
  next = was;
  json::set_text(machine, "Workflow", was.workflow, memory);
}

} // namespace

std::string parent_pool(const msg::object_view& view, std::string_view pool) {
  const auto doc = json::parse_stored(view.get("pools", pool));
  const auto parent = doc ? json::text_at(*doc, "ParentPool") : std::string_view();
  return std::string(parent.empty() ? default_pool : parent);
}

void end_pool_passage(const msg::object_view& view, const pool_passage& passage, json::value& machine,
                      json::allocator& memory) {
  json::set_text(machine, "PoolStatus", passage.done, memory);
  json::set_member(machine, "PoolAllocated", json::value(passage.done == building_in_pool.done), memory);
  if (passage.working == leaving_pool.working)
    json::set_text(machine, "Pool", parent_pool(view, json::text_at(machine, "Pool")), memory);
}

void follow_pool_status(const msg::object_view& view, json::value& machine, json::allocator& memory,
                        bool booting) {
  const std::string status(json::text_at(machine, "PoolStatus"));
  for (const auto& passage : pool_passages) {
    if (status != passage.working && status != passage.held)
      continue;
    if (json::flag_at(machine, "WorkflowComplete"))
      end_pool_passage(view, passage, machine, memory);
    else
      json::set_text(machine, "PoolStatus",
                     booting || json::flag_at(machine, "Runnable") ? passage.working : passage.held, memory);
  }
}

void follow_machine(transaction_draft& draft, const write_request& request, const json::value* before,
                    json::value& after, json::allocator& memory) {
  const auto was = before ? task_list_of(*before) : task_list();
  machine_write write{task_list_of(after), request.force,
                      is_own_object(request.asker, "machines", json::text_at(after, "Uuid"))};
  if (before && write.wanted != was) {
    const auto job = current_job(draft.base(), *before);
    write.during_job = job && is_under_way(*job);
  }
  // A machine that waits for its new bootenv is not on hold.
  const auto status = json::text_at(after, "PoolStatus");
  const bool booting = write.wanted.runnable || (before && !was.runnable && !status.starts_with("Hold") &&
                                                 status == json::text_at(*before, "PoolStatus"));
  const bool chose_tasks = write.wanted.tasks != was.tasks;
  const bool by_machine = write.by_machine;
  const machine_change change{before, origin_of_record(draft, request, before, after),
                              write.wanted.current == 0 && was.current != 0 && !write.wanted.tasks.empty()};
  write.imported = change.origin == record_origin::imported;
  auto verdict = transition(before ? &was : nullptr, std::move(write), sources_in(draft));
  if (!verdict.refusal.empty())
    refuse_invalid(*request.desc, json::text_at(after, "Uuid"), {verdict.refusal});
  if (request.declarative && before && repeats_installation(draft, *before, verdict.list))
    keep_installed_system(draft, was, verdict.list, after, memory);
  refuse_invalid(*request.desc, json::text_at(after, "Uuid"), unbootable_assignments(draft, was, verdict.list));
  put_task_list(verdict.list, after, memory);
  note_assignment(draft, json::text_at(after, "Uuid"), was, verdict.list, by_machine, request.now);
  follow_addresses(draft, request, before, after, memory);
  follow_installation(draft, request, change, after, memory);
  follow_assignments(draft, request, before, after, memory, chose_tasks);
  follow_pool_status(draft.base(), after, memory, booting);
}

} // namespace holdfast::api
