#include "actors/api/rebar/jobs/machine_progress.hpp"

#include "actors/api/rebar/jobs/task_list.hpp"
#include "actors/api/rebar/tokens/assignments.hpp"
#include "actors/api/text/stored_json.hpp"
#include "util/json_texts.hpp"

#include <limits>

namespace holdfast::api {
namespace {

task_list task_list_of(const json::value& machine) {
  const auto& current = *json::member(machine, "CurrentTask");
  return {.workflow = std::string(json::text_at(machine, "Workflow")),
          .stage = std::string(json::text_at(machine, "Stage")),
          .boot_env = std::string(json::text_at(machine, "BootEnv")),
          .tasks = json::texts_at(machine, "Tasks"),
          .current = current.IsInt64() ? current.GetInt64() : std::numeric_limits<std::int64_t>::max(),
          .complete = json::flag_at(machine, "WorkflowComplete")};
}

void put_task_list(const task_list& list, json::value& machine, json::allocator& memory) {
  json::set_text(machine, "Stage", list.stage, memory);
  json::set_text(machine, "BootEnv", list.boot_env, memory);
  json::set_member(machine, "Tasks", json::make_texts(list.tasks, memory), memory);
  json::set_member(machine, "CurrentTask", json::value(list.current), memory);
  json::set_member(machine, "WorkflowComplete", json::value(list.complete), memory);
}

/// The write fails when a stage that it took tasks from is another by then.
task_sources sources_in(transaction_draft& draft) {
  const auto stage = [&draft](const std::string& name) -> std::optional<stage_content> {
    const auto doc = json::parse_stored(draft.get("stages", name));
    if (!doc)
      return std::nullopt;
    draft.expect_unchanged("stages", name);
    return stage_content{std::string(json::text_at(*doc, "BootEnv")), json::texts_at(*doc, "Tasks")};
  };
  const auto stages_of = [&draft](const std::string& name) {
    const auto doc = json::parse_stored(draft.get("workflows", name));
    return doc ? std::optional(json::texts_at(*doc, "Stages")) : std::nullopt;
  };
  const auto prerequisites_of = [&draft](const std::string& name) {
    const auto text = draft.get("tasks", name);
    const bool none = !text || text->find("\"Prerequisites\":[]") != std::string_view::npos;
    const auto doc = json::parse_stored(none ? std::nullopt : text);
    return doc ? json::texts_at(*doc, "Prerequisites") : std::vector<std::string>();
  };
  return {stage, stages_of, prerequisites_of};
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

void follow_pool_status(const msg::object_view& view, json::value& machine, json::allocator& memory) {
  const std::string status(json::text_at(machine, "PoolStatus"));
  for (const auto& passage : pool_passages) {
    if (status != passage.working && status != passage.held)
      continue;
    if (json::flag_at(machine, "WorkflowComplete"))
      end_pool_passage(view, passage, machine, memory);
    else
      json::set_text(machine, "PoolStatus",
                     json::flag_at(machine, "Runnable") ? passage.working : passage.held, memory);
  }
}

void follow_machine(transaction_draft& draft, const write_request& request, const json::value* before,
                    json::value& after, json::allocator& memory) {
  const auto was = before ? task_list_of(*before) : task_list();
  const auto verdict =
      change_task_list(before ? &was : nullptr, task_list_of(after), request.force, sources_in(draft));
  if (!verdict.refusal.empty())
    refuse_invalid(*request.desc, json::text_at(after, "Uuid"), {verdict.refusal});
  put_task_list(verdict.list, after, memory);
  follow_assignments(draft.base(), request.asker, before, after, memory);
  follow_pool_status(draft.base(), after, memory);
}

} // namespace holdfast::api
