#include "rebar/machines/boot_progress.hpp"

#include "objects/query/projection.hpp"
#include "objects/text/go_time.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/time_span.hpp"
#include "rebar/install/installation.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/log_format.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "rebar/params/param_sources.hpp"
#include "store/derived/outline.hpp"
#include "util/json_text.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>

namespace holdfast::api {
namespace {

constexpr std::uint64_t boot_progress_format = 5;
constexpr std::string_view agent_timeout_param = "holdfast/agent-timeout";

struct boot_progress {
  std::int64_t since_ms = 0;
  std::string boot_env{};
  std::uint64_t boots = 0;
};

boot_progress parse_boot_progress(const msg::object_ref& stored) {
  const auto doc = json::parse_stored(stored);
  if (!doc)
    return {};
  return {json::integer_at(*doc, "Since"), json::string_at(*doc, "BootEnv"), json::number_at(*doc, "Boots")};
}

/// An active member of an earlier release would not keep the records up to date.
bool keeps_boot_progress(const msg::object_view& view) {
  return has_log_format(view, boot_progress_format);
}

void put_boot_progress(transaction_draft& draft, std::string_view machine, const boot_progress& next) {
  if (keeps_boot_progress(draft.base()))
    draft.put(boot_progress_prefix, machine,
              fmt::format(R"({{"Since":{},"BootEnv":{},"Boots":{}}})", next.since_ms,
                          json::quoted(next.boot_env), next.boots));
}

std::chrono::milliseconds agent_timeout(const msg::object_view& view, const msg::object_ref& stored,
                                        const json::value& machine) {
  constexpr std::chrono::minutes fallback{30};
  auto sources = inherited_param_sources(view, "machines", machine);
  sources.insert(sources.begin(), {{}, stored, {}});
  for (const auto& source : sources)
    if (auto found = msg::find_param(*source.object, agent_timeout_param)) {
      auto text = std::string(found->take_value());
      std::erase(text, '"');
      return std::chrono::ceil<std::chrono::milliseconds>(
          parse_span(text, std::chrono::seconds(1)).value_or(fallback));
    }
  return fallback;
}

/// Since when an agent should have asked for a job; nothing if none is expected.
std::optional<std::int64_t> agent_awaited_since(const msg::object_view& view, const json::value& machine,
                                                std::int64_t since_ms) {
  if (since_ms <= 0 || !json::text_at(machine, "Context").empty())
    return std::nullopt;
  const auto job = current_job(view, machine);
  if (!job)
    return since_ms;
  const auto state = json::text_at(*job, "State");
  const auto exit = json::text_at(*job, "ExitState");
  const bool held = !json::flag_at(machine, "Runnable") && is_for_current_task(machine, *job) &&
                    exit != "reboot" &&
                    !(exit == "stop" && json::text_at(machine, "BootEnv").ends_with("-install"));
  if (state == "running" || held)
    return std::nullopt;
  const auto ended = parse_time(json::text_at(*job, "EndTime"));
  return std::max(since_ms, ended ? ended->seconds * 1000 : 0);
}

std::optional<provisioning_finding> stall_of(const msg::object_view& view, const msg::object_ref& stored,
                                             const msg::object_ref& record, msg::log_time now) {
  const bool complete = msg::field_text(*stored, "WorkflowComplete") == "true";
  if (complete && !msg::field_text(*stored, "BootEnv").ends_with("-install\""))
    return std::nullopt;
  const auto progress = parse_boot_progress(record);
  const auto machine = projection::all_fields().parse(*stored);
  const auto name = json::text_at(machine, "Name");
  const auto boot_env = json::text_at(machine, "BootEnv");
  if (is_held(installation_of(machine))) // held_installations() reports it
    return std::nullopt;
  if (progress.boots >= looping_boots && progress.boot_env == boot_env)
    return provisioning_finding{"installer-loop",
                                fmt::format("the machine {} has entered the installer {} at least {} times",
                                            name, boot_env, looping_boots),
                                fmt::format("read its console and its last job's log. To boot it from its "
                                            "disk, run: holdfast machines update {} "
                                            R"('{{"Workflow": "", "Stage": "local"}}' --force)",
                                            json::text_at(machine, "Uuid"))};
  const auto since = complete ? std::nullopt : agent_awaited_since(view, machine, progress.since_ms);
  if (!since || now.ms - *since <= agent_timeout(view, stored, machine).count())
    return std::nullopt;
  return provisioning_finding{"agent-missing",
                              fmt::format("the machine {} has waited {} min for its agent in the bootenv {}",
                                          name, (now.ms - *since) / 60'000, boot_env),
                              boot_env == "local"
                                  ? "switch it on, and read `journalctl -u holdfast-agent` there"
                                  : "boot it from the network, which must come before its disk in the boot "
                                    "order, and read its console"};
}

} // namespace

void note_assignment(transaction_draft& draft, std::string_view machine, const task_list& was,
                     const task_list& is, bool by_machine, msg::log_time now) {
  const bool moved = is.boot_env != was.boot_env || is.workflow != was.workflow;
  if (by_machine && !moved)
    return;
  const bool has_work = !is.complete || is.boot_env.ends_with("-install");
  if (moved || is.tasks != was.tasks || is.current != was.current || (is.runnable && !was.runnable)) {
    if (has_work)
      put_boot_progress(draft, machine, {now.ms});
    else if (draft.exists(boot_progress_prefix, machine))
      draft.remove(boot_progress_prefix, machine);
  } else if (was.runnable && !is.runnable && draft.exists(boot_progress_prefix, machine)) {
    put_boot_progress(draft, machine, {});
  }
}

std::optional<msg::transaction> plan_boot_count(const msg::view_ptr& view, std::string_view machine,
                                                std::string_view boot_env) {
  if (machine.empty() || !boot_env.ends_with("-install") || !keeps_boot_progress(*view))
    return std::nullopt;
  auto progress = parse_boot_progress(view->get(boot_progress_prefix, machine));
  if (std::exchange(progress.boot_env, boot_env) != boot_env)
    progress.boots = 0;
  if (++progress.boots > looping_boots)
    return std::nullopt;
  transaction_draft draft(view);
  draft.expect_presence("machines", machine);
  put_boot_progress(draft, machine, progress);
  return draft.take();
}

std::vector<provisioning_finding> stalled_machines(const msg::object_view& view, msg::log_time now) {
  constexpr std::size_t most_named = 20;
  std::vector<provisioning_finding> out;
  view.scan(boot_progress_prefix, "", [&](std::string_view key, const msg::object_ref& record) {
    msg::work_meter::spend(16);
    if (const auto stored = view.get("machines", key))
      if (auto found = stall_of(view, stored, record, now))
        out.push_back(std::move(*found));
    return out.size() < most_named;
  });
  return out;
}

std::vector<provisioning_finding> held_installations(const msg::object_view& view) {
  constexpr std::size_t most_named = 20;
  std::vector<provisioning_finding> out;
  for (const auto& key : keys_with_term(view, installation_key, "held")) {
    if (out.size() == most_named)
      break;
    const auto machine = projection::all_fields().parse(*view.get("machines", key));
    if (is_held(installation_of(machine)))
      out.push_back({"installation-held", hold_text(machine), order_remedy(machine)});
  }
  return out;
}

} // namespace holdfast::api
