#include "actors/api/rebar/jobs/task_list.hpp"

#include "util/limits.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace holdfast::api {
namespace {

/// One change of a list, as the rules see it. They work on `is`.
struct list_change {
  const task_list& was;
  task_list& is;
  bool fresh; ///< of a new machine
  bool force;
  const task_sources& sources;

  [[nodiscard]] bool sets_stage() const { return is.stage != was.stage; }
  [[nodiscard]] bool in_workflow() const { return !is.workflow.empty() && !force; }
  [[nodiscard]] bool pending() const { return !was.tasks.empty() && !was.complete; }
  /// How many entries at the head of the list ran or run. Going back frees those behind the new place.
  [[nodiscard]] std::size_t begun() const {
    const auto last = std::min(was.current, is.current);
    return last < 0 ? 0 : std::min(static_cast<std::size_t>(last) + 1, was.tasks.size());
  }
  [[nodiscard]] bool keeps_begun() const {
    return std::equal(was.tasks.data(), was.tasks.data() + begun(), is.tasks.data());
  }
};

using list_refusal = std::string; ///< empty: none

list_refusal begin_list(list_change& c) {
  c.is.current = c.is.tasks.empty() ? 0 : -1;
  c.is.complete = c.is.tasks.empty();
  return {};
}

list_refusal enter_stage(list_change& c) {
  auto stage = c.sources.stage(c.is.stage).value_or(stage_content{});
  if (!stage.boot_env.empty())
    c.is.boot_env = stage.boot_env;
  // A new machine may bring tasks of its own into a stage that has none.
  if (!c.fresh || !stage.tasks.empty())
    c.is.tasks = std::move(stage.tasks);
  return begin_list(c);
}

list_refusal enter_workflow(list_change& c) {
  constexpr auto most = msg::limit("records");
  auto& tasks = c.is.tasks;
  tasks.clear();
  for (const auto& name : c.sources.stages_of(c.is.workflow).value_or(std::vector<std::string>{})) {
    const auto stage = c.sources.stage(name).value_or(stage_content{});
    if (tasks.empty()) {
      c.is.stage = name;
      c.is.boot_env = stage.boot_env.empty() ? c.is.boot_env : stage.boot_env;
    }
    tasks.push_back("stage:" + name);
    if (!stage.boot_env.empty())
      tasks.push_back("bootenv:" + stage.boot_env);
    tasks.insert(tasks.end(), stage.tasks.begin(), stage.tasks.end());
    if (tasks.size() > most)
      return "Workflow " + c.is.workflow + " has more than " + std::to_string(most) + " tasks";
  }
  return begin_list(c);
}

list_refusal leave_workflow(list_change& c) {
  if (!c.sets_stage())
    c.is.stage = "none";
  return enter_stage(c);
}

list_refusal refuse_advance(list_change& c) {
  return "Cannot advance CurrentTask from " + std::to_string(c.was.current) + " to " +
         std::to_string(c.is.current) + " without running jobs";
}

list_refusal reopen_list(list_change& c) {
  c.is.complete = false;
  return {};
}

/// Whether going back would run a task in another bootenv than the one the list chose for it.
bool rewinds_past_boot_env(const list_change& c) {
  if (c.force || c.is.current < 0 || c.is.current >= c.was.current)
    return false;
  std::string_view needed = c.is.boot_env;
  std::int64_t at = 0;
  for (const std::string_view entry : c.is.tasks) {
    const bool ahead = at++ >= c.is.current;
    if (entry.starts_with("bootenv:"))
      needed = ahead ? std::string_view(c.is.boot_env) : entry.substr(entry.find(':') + 1);
    else if (ahead && entry.find(':') == std::string_view::npos)
      break;
  }
  return needed != c.is.boot_env;
}

/// Puts before each task that has not begun those prerequisites that have not run in its bootenv by then.
list_refusal add_prerequisites(list_change& c) {
  constexpr auto most = msg::limit("records");
  struct pending {
    std::string task;
    std::vector<std::string> needs;
    std::size_t next = 0;
  };
  std::vector<std::string> out;
  std::set<std::string> scheduled; // also ends a cycle that an earlier release stored
  std::string boot_env = "bootenv:" + c.is.boot_env;
  for (const auto& entry : c.is.tasks) {
    if (entry.starts_with("bootenv:") && std::exchange(boot_env, entry) != entry)
      scheduled.clear();
    scheduled.insert(entry);
    std::vector<pending> open{
        {entry, out.size() < c.begun() ? std::vector<std::string>() : c.sources.prerequisites_of(entry)}};
    while (!open.empty()) {
      msg::work_meter::spend(16);
      if (auto& top = open.back(); top.next == top.needs.size()) {
        out.push_back(std::move(top.task));
        open.pop_back();
      } else if (const auto need = top.needs[top.next++]; scheduled.insert(need).second) {
        open.push_back({need, c.sources.prerequisites_of(need)});
      }
    }
    if (out.size() > c.is.tasks.size() + most)
      return "The tasks have more than " + std::to_string(most) + " prerequisites";
  }
  c.is.tasks = std::move(out);
  return {};
}

struct list_rule {
  bool (*applies)(const list_change& c);
  list_refusal (*effect)(list_change& c);
  const char* refusal = nullptr; ///< in place of an effect
};

using seen_change = const list_change&;

/// The first rule that applies decides; when none does, the list is stored as it was sent.
// clang-format off
constexpr list_rule list_rules[] = {
    // The workflow
    {[](seen_change c) { return c.is.workflow != c.was.workflow && !c.is.workflow.empty(); }, enter_workflow},
    {[](seen_change c) { return c.is.workflow != c.was.workflow; }, leave_workflow},
    {[](seen_change c) { return c.in_workflow() && c.sets_stage(); }, nullptr,
     "Changing machine stage not allowed; remove workflow first"},
    {[](seen_change c) { return c.in_workflow() && c.is.boot_env != c.was.boot_env; }, nullptr,
     "Changing machine bootenv not allowed; remove workflow first"},
    // The stage
    {[](seen_change c) { return c.sets_stage() && c.pending() && !c.force; }, nullptr,
     "Can not change stages with pending tasks unless forced"},
    {[](seen_change c) { return c.fresh || (c.sets_stage() && c.is.workflow.empty()); }, enter_stage},
    // The first tasks, and the place in the list
    {[](seen_change c) { return c.was.tasks.empty() && !c.is.tasks.empty(); }, begin_list},
    {[](seen_change c) { return c.is.tasks.empty() && !c.was.tasks.empty() && c.begun() == 0; }, begin_list},
    {[](seen_change c) { return c.is.current > c.was.current; }, refuse_advance},
    {[](seen_change c) { return c.is.current < -1 && c.is.current != c.was.current; }, nullptr,
     "CurrentTask cannot be less than -1"},
    {rewinds_past_boot_env, nullptr,
     "Cannot move CurrentTask back past a bootenv change: set it to -1, or use force"},
    // The tasks that ran or run
    {[](seen_change c) { return c.is.tasks.size() < c.begun(); }, nullptr,
     "Cannot remove tasks that have already executed or are already executing"},
    {[](seen_change c) { return !c.keeps_begun(); }, nullptr,
     "Cannot change tasks that have already executed or are executing"},
    // Whether there is work again
    {[](seen_change c) { return c.is.current < c.was.current; }, reopen_list},
    {[](seen_change c) { return c.is.tasks != c.was.tasks && c.is.tasks.size() > c.begun(); }, reopen_list},
};
// clang-format on

} // namespace

task_list_verdict change_task_list(const task_list* before, task_list wanted, bool force,
                                   const task_sources& sources) {
  const task_list none;
  list_change change{before ? *before : none, wanted, before == nullptr, force, sources};
  wanted.complete = change.was.complete;
  std::string refusal;
  for (const auto& rule : list_rules) {
    if (!rule.applies(change))
      continue;
    refusal = rule.effect ? rule.effect(change) : rule.refusal;
    break;
  }
  if (refusal.empty() && sources.prerequisites_of &&
      (wanted.tasks != change.was.tasks || wanted.current < change.was.current))
    refusal = add_prerequisites(change);
  return {std::move(wanted), std::move(refusal)};
}

} // namespace holdfast::api
