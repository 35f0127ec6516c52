#include "rebar/jobs/machine_state.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/boot/images.hpp"
#include "util/json_texts.hpp"

#include <fmt/format.h>

#include <limits>

namespace holdfast::api {
namespace {

constexpr std::string_view reboot_pending_key = "holdfast/reboot-pending";

std::int64_t position_at(const json::value& object, std::string_view name) {
  const auto* found = json::member(object, name);
  return found && found->IsInt64() ? found->GetInt64() : std::numeric_limits<std::int64_t>::max();
}

std::string obstacle_to(const transaction_draft& draft, std::string_view kind, const std::string& name) {
  if (name.empty())
    return {};
  const auto doc = json::parse_stored(draft.get(kind, name));
  if (!doc)
    return fmt::format("{}/{} does not exist", kind, name);
  if (json::flag_at(*doc, "OnlyUnknown"))
    return fmt::format("{}/{} is only for unknown machines", kind, name);
  const auto errors = json::array_at(*doc, "Errors");
  if (errors.empty() || (kind == "stages" && lacks_only_iso_contents(draft, kind, name)))
    return {};
  return fmt::format("{}/{} is not available: {}", kind, name, json::text(errors.front()));
}

} // namespace

task_list task_list_of(const json::value& machine) {
  const auto& meta = *json::member(machine, "Meta");
  return {.workflow = std::string(json::text_at(machine, "Workflow")),
          .stage = std::string(json::text_at(machine, "Stage")),
          .boot_env = std::string(json::text_at(machine, "BootEnv")),
          .tasks = json::texts_at(machine, "Tasks"),
          .current = position_at(machine, "CurrentTask"),
          .complete = json::flag_at(machine, "WorkflowComplete"),
          .runnable = json::flag_at(machine, "Runnable"),
          .context = json::string_at(machine, "Context"),
          .base_context = json::string_at(meta, "BaseContext"),
          .os = json::string_at(machine, "OS"),
          .reboot_pending = json::member(meta, reboot_pending_key) != nullptr};
}

void put_task_list(const task_list& list, json::value& machine, json::allocator& memory) {
  json::set_text(machine, "Stage", list.stage, memory);
  json::set_text(machine, "BootEnv", list.boot_env, memory);
  json::set_member(machine, "Tasks", json::make_texts(list.tasks, memory), memory);
  json::set_member(machine, "CurrentTask", json::value(list.current), memory);
  json::set_member(machine, "WorkflowComplete", json::value(list.complete), memory);
  json::set_member(machine, "Runnable", json::value(list.runnable), memory);
  json::set_text(machine, "Context", list.context, memory);
  json::set_text(machine, "OS", list.os, memory);
  auto& meta = *json::member(machine, "Meta");
  if (list.reboot_pending)
    json::set_text(meta, reboot_pending_key, "true", memory);
  else
    meta.EraseMember(json::make_text(reboot_pending_key, memory));
}

task_sources task_sources_in(const transaction_draft& draft) {
  const auto stage = [&draft](const std::string& name) -> std::optional<stage_content> {
    const auto doc = json::parse_stored(draft.get("stages", name));
    if (!doc)
      return std::nullopt;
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
  const auto os_of = [&draft](const std::string& name) {
    const auto doc = json::parse_stored(draft.get("bootenvs", name));
    const auto* os = doc ? json::object_at(*doc, "OS") : nullptr;
    return os ? json::string_at(*os, "Name") : std::string();
  };
  const auto obstacle = [&draft](std::string_view kind, const std::string& name) {
    return obstacle_to(draft, kind, name);
  };
  return {stage, stages_of, prerequisites_of, os_of, obstacle};
}

msg::result<json::document> current_job(const msg::object_view& view, const json::value& machine) {
  auto job = json::parse_stored(view.get("jobs", json::text_at(machine, "CurrentJob")));
  if (job && json::text_at(*job, "Machine") != json::text_at(machine, "Uuid"))
    return msg::failure("it is another machine's job");
  return job;
}

bool is_under_way(const json::value& job) {
  const auto state = json::text_at(job, "State");
  return state == "created" || state == "running";
}

bool is_for_current_task(const json::value& machine, const json::value& job) {
  const auto at = position_at(machine, "CurrentTask");
  const auto tasks = json::array_at(machine, "Tasks");
  return at == position_at(job, "CurrentIndex") && at >= 0 && at < std::ssize(tasks) &&
         json::text(tasks[static_cast<std::size_t>(at)]) == json::text_at(job, "Task");
}

std::span<const json::value> unfinished_entries(const msg::object_view& view, const json::value& machine) {
  const auto job = current_job(view, machine);
  const bool done = job && json::text_at(*job, "State") == "finished" && is_for_current_task(machine, *job);
  return json::array_at(machine, "Tasks").subspan(next_entry(task_list_of(machine), done));
}

} // namespace holdfast::api
