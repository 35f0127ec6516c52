#include "rebar/jobs/task_list.hpp"

#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <cassert>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace holdfast::api {
namespace {

/// An entry of the list that sets a field of the machine.
struct list_directive {
  std::string_view head;
  std::string_view kind;
  std::string task_list::*field;
};
constexpr list_directive stage_directive{"stage:", "stages", &task_list::stage};
constexpr list_directive boot_env_directive{"bootenv:", "bootenvs", &task_list::boot_env};
constexpr list_directive context_directive{"context:", "contexts", &task_list::context};

bool names_task(std::string_view entry) {
  return entry.find(':') == std::string_view::npos;
}

const list_directive* directive_of(std::string_view entry) {
  for (const auto* one : {&stage_directive, &boot_env_directive, &context_directive})
    if (entry.starts_with(one->head))
      return one;
  return nullptr;
}

bool is_in_effect(const task_list& list, std::string_view entry) {
  const auto* known = directive_of(entry);
  return known != nullptr && list.*known->field == entry.substr(known->head.size());
}

/// The value of the last such directive among the first `count` entries.
std::optional<std::string> last_set(const task_list& list, const list_directive& what, std::size_t count) {
  for (auto at = std::min(count, list.tasks.size()); at-- > 0;)
    if (list.tasks[at].starts_with(what.head))
      return list.tasks[at].substr(what.head.size());
  return std::nullopt;
}

/// One change of a list, as the rules see it. They work on `is`.
struct list_change {
  const task_list& was;
  task_list& is;
  bool fresh; ///< of a new machine
  bool force;
  const task_sources& sources;
  bool is_reset = false; ///< the client sent -1 as the position

  [[nodiscard]] bool sets_stage() const { return is.stage != was.stage; }
  [[nodiscard]] bool in_workflow() const { return !is.workflow.empty() && !force; }
  [[nodiscard]] bool pending() const { return !was.tasks.empty() && !was.complete; }
  /// How many entries at the head of the list ran or run. Going back frees those behind the new place.
  [[nodiscard]] std::size_t begun() const {
    const auto last = std::min(was.current, is.current);
    if (last < 0)
      return 0;
    const auto at = static_cast<std::size_t>(last);
    if (at >= was.tasks.size())
      return was.tasks.size();
    // A directive that has failed can be removed.
    return names_task(was.tasks[at]) || is_in_effect(was, was.tasks[at]) ? at + 1 : at;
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

/// A context that the same write chooses stays.
void reset_context(list_change& c, std::string context) {
  if (c.is.context == c.was.context)
    c.is.context = std::move(context);
}

list_refusal enter_stage(list_change& c) {
  reset_context(c, c.is.base_context);
  auto stage = c.sources.stage(c.is.stage).value_or(stage_content{});
  if (!stage.boot_env.empty())
    c.is.boot_env = stage.boot_env;
  // A new machine may bring tasks of its own into a stage that has none.
  if (!c.fresh || !stage.tasks.empty())
    c.is.tasks = std::move(stage.tasks);
  return begin_list(c);
}

list_refusal enter_workflow(list_change& c) {
  const auto most = msg::limit_of::records;
  auto& tasks = c.is.tasks;
  tasks.clear();
  reset_context(c, c.is.base_context);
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

/// The bootenv in which the next task from `current` on runs, unless a directive on the way changes it.
std::optional<std::string> inherited_boot_env(const task_list& list) {
  const auto from = next_entry(list, false);
  for (auto at = from; at < list.tasks.size() && !names_task(list.tasks[at]); ++at)
    if (list.tasks[at].starts_with(boot_env_directive.head))
      return std::nullopt;
  return last_set(list, boot_env_directive, from);
}

/// Restores the fields that the directives before the new position have set.
list_refusal rewind_list(list_change& c) {
  const auto at = next_entry(c.is, false);
  if (last_set(c.was, context_directive, c.was.tasks.size()))
    reset_context(c, last_set(c.is, context_directive, at).value_or(c.is.base_context));
  // A machine that has no agent must boot into the stage at that position too.
  auto entered = at;
  for (const auto& one : {stage_directive, boot_env_directive})
    if (!c.is_reset && entered < c.is.tasks.size() && c.is.tasks[entered].starts_with(one.head))
      ++entered;
  if (!c.sets_stage())
    c.is.stage = last_set(c.is, stage_directive, entered).value_or(c.is.stage);
  const bool enters_boot_env = entered > at && c.is.tasks[entered - 1].starts_with(boot_env_directive.head);
  const auto boot_env = enters_boot_env ? last_set(c.is, boot_env_directive, entered) : inherited_boot_env(c.is);
  if (c.is.boot_env == c.was.boot_env)
    c.is.boot_env = boot_env.value_or(c.is.boot_env);
  return reopen_list(c);
}

/// Installers set CurrentTask to -1 when they start. That must not repeat what came before them, such as erasing the
/// disks, so it returns only to the directive that entered the current bootenv.
std::int64_t reset_position(const task_list& was, const task_list& is) {
  std::int64_t position = -1;
  std::string_view boot_env;
  bool follows_work = false;
  for (std::size_t at = 0; at < was.tasks.size() && std::cmp_less_equal(at, was.current); ++at) {
    const std::string_view entry = was.tasks[at];
    const bool is_boot_env = entry.starts_with(boot_env_directive.head);
    if (is_boot_env && std::exchange(boot_env, entry) != entry && follows_work)
      position = static_cast<std::int64_t>(at);
    follows_work = follows_work || is_boot_env || names_task(entry);
  }
  const auto unchanged = std::ranges::mismatch(was.tasks, is.tasks).in1 - was.tasks.begin();
  return position < unchanged ? position : -1; // otherwise the client has sent another list
}

/// Whether going back would run a task in another bootenv than the one the list chose for it.
bool rewinds_past_boot_env(const list_change& c) {
  if (c.force || c.is.current < 0 || c.is.current >= c.was.current)
    return false;
  return inherited_boot_env(c.is).value_or(c.is.boot_env) != c.is.boot_env;
}

/// Puts before each task that has not begun those prerequisites that have not run in its bootenv by then.
list_refusal add_prerequisites(list_change& c) {
  const auto most = msg::limit_of::records;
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
    {[](seen_change c) { return c.is.current < c.was.current; }, rewind_list},
    {[](seen_change c) { return c.is.tasks != c.was.tasks && c.is.tasks.size() > c.begun(); }, reopen_list},
};
// clang-format on

task_list_verdict apply_event(const task_list* before, machine_write write, const task_sources& sources) {
  const task_list none;
  auto& wanted = write.wanted;
  if (write.imported) {
    wanted.current = std::clamp<std::int64_t>(wanted.current, -1, std::ssize(wanted.tasks));
    wanted.complete = wanted.tasks.empty() || wanted.current == std::ssize(wanted.tasks);
    wanted.reboot_pending = false;
    return {std::move(wanted)};
  }
  list_change change{before ? *before : none, wanted, before == nullptr, write.force, sources,
                     wanted.current == -1};
  if (wanted.current == -1 && (!wanted.workflow.empty() || write.by_machine))
    wanted.current = reset_position(change.was, wanted);
  // 0 asks for the whole workflow again, which is no advance if it has not begun.
  if (wanted.current == 0 && change.was.current == -1 && !wanted.workflow.empty() && !wanted.tasks.empty() &&
      is_in_effect(wanted, wanted.tasks.front()))
    wanted.current = -1;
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
  wanted.reboot_pending = change.was.reboot_pending && wanted.runnable == change.was.runnable;
  if (write.during_job && wanted.runnable && wanted.boot_env != change.was.boot_env)
    wanted.reboot_pending = true;
  return {std::move(wanted), std::move(refusal)};
}

/// Why the task at `at` must not run in the machine's bootenv; empty if it may.
std::string foreign_boot_env(const task_list& list, std::size_t at, const task_sources& sources) {
  const auto& task = list.tasks[at];
  auto own = last_set(list, boot_env_directive, at).value_or("");
  // Without a workflow, the list has no directive for its stage. A second copy of a task is not the stage's.
  if (own.empty() && list.workflow.empty() && &*std::ranges::find(list.tasks, task) == &task)
    if (const auto stage = sources.stage(list.stage); stage && std::ranges::count(stage->tasks, task) != 0)
      own = stage->boot_env;
  if (own.empty() || own == list.boot_env)
    return {};
  return fmt::format("The task {0} belongs to the bootenv {1}, but the machine is in {2}. Set its BootEnv to {1} with "
                     "--force and boot it, or assign another workflow or stage",
                     task, own, list.boot_env);
}

/// Returns why the directive cannot be applied; empty if it was.
std::string apply_directive(task_list& list, const std::string& entry, const task_sources& sources) {
  const auto* known = directive_of(entry);
  if (known == nullptr)
    return fmt::format("This server cannot run '{}': it has no plugin actions or chroots. Remove the entry from the "
                       "machine's Tasks, and set Runnable to true",
                       entry);
  auto name = entry.substr(known->head.size());
  if (sources.obstacle && !is_in_effect(list, entry))
    if (const auto why = sources.obstacle(known->kind, name); !why.empty())
      return why + ". Correct that, and set the machine's Runnable to true";
  list.*known->field = std::move(name);
  return {};
}

task_list_verdict apply_event(const task_list* before, const job_request& request, const task_sources& sources) {
  assert(before->runnable);
  task_list_verdict out{*before};
  auto& list = out.list;
  if (request.context != list.context)
    return out;
  if (std::exchange(list.reboot_pending, false)) {
    list.runnable = false;
    return out;
  }
  const auto first = next_entry(list, request.current_done);
  if (first == list.tasks.size() && list.complete)
    return out;
  list.complete = false;
  for (auto at = first; at < list.tasks.size(); ++at) {
    const bool is_task = names_task(list.tasks[at]);
    // The rest is for the agent of the new bootenv or context.
    if (list.boot_env != before->boot_env || (is_task && list.context != request.context))
      return out;
    list.current = static_cast<std::int64_t>(at);
    out.failure = !request.obstacle.empty() ? request.obstacle
                  : is_task                 ? foreign_boot_env(list, at, sources)
                                            : apply_directive(list, list.tasks[at], sources);
    list.runnable = out.failure.empty();
    out.makes_job = is_task || !out.failure.empty();
    if (out.makes_job)
      return out;
  }
  list.current = std::ssize(list.tasks);
  list.complete = true;
  return out;
}

task_list_verdict apply_event(const task_list* before, const job_end& end, const task_sources&) {
  auto list = *before;
  list.reboot_pending = list.reboot_pending && !end.failed && !end.agent_exits;
  list.runnable = !end.failed && (list.runnable || list.reboot_pending);
  if (!end.failed && end.is_current && next_entry(list, true) == list.tasks.size()) {
    list.current = std::ssize(list.tasks);
    list.complete = true;
  }
  return {std::move(list)};
}

} // namespace

std::size_t next_entry(const task_list& list, bool current_done) {
  if (list.current < 0)
    return 0;
  return std::min(static_cast<std::size_t>(list.current) + (current_done ? 1 : 0), list.tasks.size());
}

task_list_verdict transition(const task_list* before, machine_event event, const task_sources& sources) {
  assert(before != nullptr || std::holds_alternative<machine_write>(event));
  auto out = std::visit([&](auto& one) { return apply_event(before, std::move(one), sources); }, event);
  auto& list = out.list;
  if (before != nullptr && list.boot_env == before->boot_env)
    return out;
  assert(!out.makes_job);
  // The old system is still running. The new one sets Runnable when it has booted.
  list.runnable = list.runnable && before == nullptr;
  const bool client_sets_os = before != nullptr ? list.os != before->os : !list.os.empty();
  if (list.boot_env.ends_with("-install") && sources.os_of && !client_sets_os)
    list.os = sources.os_of(list.boot_env);
  return out;
}

task_list_verdict change_task_list(const task_list* before, task_list wanted, bool force,
                                   const task_sources& sources) {
  return transition(before, machine_write{std::move(wanted), force}, sources);
}

} // namespace holdfast::api
