#include "rebar/jobs/job_rules.hpp"

#include "objects/access/ownership.hpp"
#include "objects/dependants/availability.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/query/projection.hpp"
#include "objects/scopes.hpp"
#include "objects/text/go_time.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/time_span.hpp"
#include "rebar/grants/assignments.hpp"
#include "rebar/install/installation.hpp"
#include "rebar/install/order_rules.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/job_machine.hpp"
#include "rebar/jobs/machine_progress.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/prefs.hpp"
#include "store/derived/outline.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <queue>
#include <tuple>

namespace holdfast::api {
namespace {

constexpr std::int64_t job_ms_per_s = 1000;
constexpr std::int64_t ns_per_s = 1'000'000'000;
constexpr std::string_view no_uuid = "00000000-0000-0000-0000-000000000000";

bool has_ended(std::string_view state) {
  return state == "failed" || state == "finished";
}

[[noreturn]] void conflict(const std::string& machine, const std::string& why) {
  throw api_error({"", "", "Conflict", {"Machine " + machine + " " + why}, http_status::conflict});
}

void fill_job(json::document& job, const json::value& machine, const task_list& list, std::string_view previous) {
  auto& memory = job.GetAllocator();
  const auto text = [&](std::string_view name, std::string_view content) {
    json::set_member(job, name, json::make_text(content, memory), memory);
  };
  text("Task", list.tasks.at(static_cast<std::size_t>(list.current)));
  for (const std::string_view same : {"Stage", "BootEnv", "Workflow", "Context"})
    text(same, json::text_at(machine, same));
  text("State", "created");
  text("ExitState", "");
  text("Previous", previous.empty() ? no_uuid : previous);
  text("StartTime", zero_time);
  text("EndTime", zero_time);
  json::set_member(job, "Current", json::value(true), memory);
  json::set_member(job, "Archived", json::value(false), memory);
  json::set_member(job, "CurrentIndex", json::value(list.current), memory);
  json::set_member(job, "NextIndex", json::value(list.current + 1), memory);
}

/// Appends to those that the client sent, for which it needs the permissions itself.
void add_extra_claims(json::document& job, const std::vector<claim>& claims) {
  auto& memory = job.GetAllocator();
  for (const auto& one : claims) {
    const auto scope = fmt::to_string(fmt::join(one.scopes, ","));
    const auto action = fmt::to_string(fmt::join(one.actions, ","));
    if (!claim_defects(scope, action).empty()) // stored by an earlier release; it would make the job invalid
      continue;
    if (!json::member(job, "ExtraClaims"))
      json::set_member(job, "ExtraClaims", json::value(rapidjson::kArrayType), memory);
    json::value entry(rapidjson::kObjectType);
    json::set_text(entry, "scope", scope, memory);
    json::set_text(entry, "action", action, memory);
    json::set_text(entry, "specific", fmt::to_string(fmt::join(one.specifics, ",")), memory);
    json::member(job, "ExtraClaims")->PushBack(entry, memory);
  }
}

/// Changes stored objects that no index or reference row depends on.
void put_plain(transaction_draft& draft, std::string_view prefix, std::string_view key,
               const json::value& object) {
  draft.put(prefix, key, json::compact(object));
  draft.forget_if_unchanged(prefix, key);
}

void fail_job(json::document& job, msg::log_time now) {
  json::set_text(job, "State", "failed", job.GetAllocator());
  json::set_text(job, "EndTime", to_text(now), job.GetAllocator());
}

/// Stores the job that `next` asks for, as the successor of `last`, which may be null.
void put_next_job(transaction_draft& draft, const write_request& request, json::document& job,
                  json::document& machine, const task_list_verdict& next, json::document* last) {
  const auto key = json::string_at(job, "Uuid");
  const auto previous = json::string_at(machine, "CurrentJob");
  fill_job(job, machine, next.list, previous);
  std::string notes;
  if (next.failure.empty()) {
    add_extra_claims(job, inherited_job_claims(draft.base(), job));
    notes = missing_claims_notes(draft.base(), machine, json::text_at(job, "Task"));
  } else {
    fail_job(job, request.now);
    json::set_text(job, "ExitState", "failed", job.GetAllocator());
    json::set_text(job, "StartTime", to_text(request.now), job.GetAllocator());
    notes = next.failure + '\n';
  }
  if (!notes.empty())
    begin_job_log(draft, key, notes);
  put_object(draft, *request.desc, key, job, job.GetAllocator());
  if (last) {
    if (json::text_at(*last, "State") == "incomplete") // it can never go on
      fail_job(*last, request.now);
    json::set_member(*last, "Current", json::value(false), last->GetAllocator());
    put_plain(draft, "jobs", previous, *last);
  }
  json::set_text(machine, "CurrentJob", key, machine.GetAllocator());
}

/// The machine's current job, if it has not started and is the one that this request would have created.
msg::object_ref unstarted_job(const msg::object_view& view, const write_request& request) {
  const auto asked = decode_object(*request.desc, request.method, request.body);
  const auto machine_key = json::text_at(asked, "Machine");
  refuse_foreign_object(request.asker, machine_key);
  const auto stored_machine = view.get("machines", machine_key);
  if (!stored_machine)
    return nullptr;
  const auto machine = projection::all_fields().parse(*stored_machine);
  if (!json::flag_at(machine, "Runnable"))
    return nullptr;
  const auto key = json::text_at(machine, "CurrentJob");
  auto stored = view.get("jobs", key);
  if (!stored)
    return nullptr;
  const auto job = json::parse(stored->json);
  if (!job || json::text_at(*job, "Machine") != machine_key || json::text_at(*job, "State") != "created" ||
      !is_for_current_task(machine, *job) || json::text_at(*job, "Context") != json::text_at(asked, "Context") ||
      (request.asker != nullptr && request.asker->hidden("jobs", key)))
    return nullptr;
  return stored;
}

struct old_job {
  due_job id;
  std::int64_t ended_s = 0;
  bool expired = false; ///< due because of its age

  /// Within one second, the order of the writes decides.
  bool operator>(const old_job& other) const {
    return std::tie(ended_s, id.rev) > std::tie(other.ended_s, other.id.rev);
  }
};

/// The oldest is on top.
using newest_jobs = std::priority_queue<old_job, std::vector<old_job>, std::greater<>>;

/// Reads the field without parsing the job. A UUID has nothing to escape.
std::string_view machine_of_job(const msg::object_record& job) {
  const auto text = msg::field_text(job, "Machine");
  return text.size() < 2 ? std::string_view() : text.substr(1, text.size() - 2);
}

std::optional<std::int64_t> age_limit_s(const pref_map& prefs, std::string_view name) {
  const auto found = prefs.find(name);
  const auto span = found == prefs.end() || found->second.empty()
                        ? std::nullopt
                        : parse_span(found->second, std::chrono::seconds(1));
  return span ? std::optional(span->count() / ns_per_s) : std::nullopt;
}

std::optional<std::size_t> keep_limit(const pref_map& prefs) {
  const auto found = prefs.find("jobsToKeep");
  std::size_t count = 0;
  if (found == prefs.end() || found->second.empty() ||
      std::from_chars(found->second.data(), found->second.data() + found->second.size(), count).ec !=
          std::errc())
    return std::nullopt;
  return count;
}

} // namespace

write_plan plan_new_job(transaction_draft draft, const write_request& request, json::document& job) {
  const std::string machine_key(json::text_at(job, "Machine"));
  const std::string job_key(json::text_at(job, "Uuid"));
  refuse_foreign_object(request.asker, machine_key);
  job_machine machine(draft, machine_key);
  if (!machine)
    throw api_error({"jobs",
                     job_key,
                     "ValidationError",
                     {job_key + ": Machine " + machine_key + " does not exist"},
                     http_status::unprocessable_content});
  auto last = current_job(draft.base(), *machine);
  const auto was = task_list_of(*machine);
  const auto context = json::string_at(job, "Context");
  // A machine works on one job at a time.
  if (last && is_under_way(*last) && context == was.context)
    conflict(machine_key, "already has running or created job");
  if (!json::flag_at(*machine, "Runnable"))
    conflict(machine_key, "is not runnable");
  availability(draft, *find_kind("machines")).refresh(*machine);
  if (!json::flag_at(*machine, "Available"))
    conflict(machine_key, "is not available");
  const auto state = last && is_for_current_task(*machine, *last) ? json::string_at(*last, "State") : "";
  job_request asked{context, state == "finished"};
  if (is_held(installation_of(*machine)))
    asked.obstacle = "Not started: " + hold_text(*machine) + ". " + order_remedy(*machine);
  const auto next = transition(&was, std::move(asked), task_sources_in(draft));
  const bool runs = next.makes_job && next.failure.empty();
  write_plan plan;
  // An incomplete job goes on before a new one is made.
  if (runs && state == "incomplete" && next.list.current == was.current) {
    plan.status = http_status::accepted;
    plan.body = *draft.get("jobs", json::text_at(*machine, "CurrentJob"));
    return plan;
  }
  plan.status = runs ? http_status::created : http_status::no_content;
  if (!next.makes_job && next.list == was)
    return plan;
  put_task_list(next.list, *machine, machine->GetAllocator());
  follow_installer_progress(draft, was, *machine, machine->GetAllocator());
  if (next.makes_job)
    put_next_job(draft, request, job, *machine, next, last ? &*last : nullptr);
  follow_pool_status(draft.base(), *machine, machine->GetAllocator(), next.failure.empty());
  machine.put(draft);
  settle_references(draft);
  if (runs)
    plan.body = *draft.get("jobs", job_key);
  plan.tx = draft.take();
  return plan;
}

write_plan plan_job_for_agent(const msg::view_ptr& view, const write_request& request) {
  try {
    return plan_create(view, request);
  } catch (const api_error& refusal) { // a 409 comes after the check of permissions
    const auto job = refusal.body().code == http_status::conflict ? unstarted_job(*view, request) : nullptr;
    if (!job)
      throw;
    write_plan plan;
    plan.status = http_status::accepted;
    plan.body = std::string(job->json);
    return plan;
  }
}

void follow_job_state(transaction_draft& draft, const write_request& request, const json::value* before,
                      json::value& after, json::allocator& memory) {
  follow_job_grants(draft, request.asker, *before, &after, memory);
  const auto now = request.now;
  const std::string was(json::text_at(*before, "State")); // plan_new_job() makes the new ones
  const std::string is(json::text_at(after, "State"));
  if (was == is)
    return;
  if (has_ended(was) && !has_ended(is)) // the job's token must not become valid again
    after.EraseMember("ExtraClaims");
  const auto unset = [&](std::string_view name) {
    const auto time = json::text_at(after, name);
    return time.empty() || time == zero_time;
  };
  if (is == "running" && unset("StartTime"))
    json::set_member(after, "StartTime", json::make_text(to_text(now), memory), memory);
  if (!has_ended(is))
    return;
  if (unset("EndTime"))
    json::set_member(after, "EndTime", json::make_text(to_text(now), memory), memory);
  const std::string machine_key(json::text_at(after, "Machine"));
  job_machine machine(draft, machine_key);
  // Only the machine's current job changes the machine.
  if (!machine || json::text_at(*machine, "CurrentJob") != json::text_at(after, "Uuid"))
    return;
  const auto exit = json::text_at(after, "ExitState");
  const job_end end{is == "failed", is_for_current_task(*machine, after), !exit.empty() && exit != "complete"};
  const auto list = task_list_of(*machine);
  const auto next = transition(&list, end, {});
  if (next.list == list && !end.failed)
    return;
  put_task_list(next.list, *machine, machine->GetAllocator());
  follow_pool_status(draft.base(), *machine, machine->GetAllocator());
  machine.put_plain(draft);
}

std::vector<std::string> job_defects(std::string_view, const json::value& job, const transaction_draft&) {
  constexpr std::array<std::string_view, 5> states = {"created", "running", "incomplete", "failed",
                                                      "finished"};
  constexpr std::array<std::string_view, 6> exits = {"", "reboot", "poweroff", "stop", "complete", "failed"};
  const auto state = json::text_at(job, "State");
  const auto exit = json::text_at(job, "ExitState");
  std::vector<std::string> out;
  if (json::text_at(job, "Machine").empty())
    out.emplace_back("Machine is required");
  if (std::find(states.begin(), states.end(), state) == states.end())
    out.push_back("Invalid State `" + std::string(state) + "`");
  if (std::find(exits.begin(), exits.end(), exit) == exits.end())
    out.push_back("Invalid ExitState `" + std::string(exit) + "`");
  return out;
}

void refuse_open_job(const transaction_draft& draft, const kind&, std::string_view key,
                     const json::value& job) {
  const auto state = json::text_at(job, "State");
  if (!has_ended(state) && draft.exists("machines", json::text_at(job, "Machine")))
    throw api_error({"jobs",
                     std::string(key),
                     "ValidationError",
                     {"Jobs " + std::string(key) + " is not in a deletable state: " + std::string(state)},
                     http_status::unprocessable_content});
}

std::optional<write_plan> delete_job_log(transaction_draft& draft, const write_request& request,
                                         std::string_view key, const json::value& stored) {
  json::small_memory unused;
  follow_job_grants(draft, request.asker, stored, nullptr, unused.get());
  if (drop_job_log(draft, key) == log_removal::done)
    return std::nullopt;
  const std::string job(key);
  write_plan plan;
  plan.status = http_status::conflict;
  plan.body = to_json(error_body{"jobs",
                                 job,
                                 request.method,
                                 {"The log of job " + job +
                                  " is too large to delete in one write, so only its end was removed. Delete "
                                  "the job again until it is gone"},
                                 plan.status});
  plan.tx = draft.take();
  return plan;
}

std::optional<write_plan> end_current_job(transaction_draft& draft, const write_request& request,
                                          std::string_view, const json::value& machine) {
  const std::string key(json::text_at(machine, "CurrentJob"));
  auto job = json::parse_stored(draft.get("jobs", key));
  if (!job || json::text_at(*job, "Machine") != json::text_at(machine, "Uuid"))
    return std::nullopt;
  auto& memory = job->GetAllocator();
  json::set_member(*job, "Current", json::value(false), memory);
  if (!has_ended(json::text_at(*job, "State")))
    fail_job(*job, request.now);
  put_plain(draft, "jobs", key, *job);
  return std::nullopt;
}

due_list due_jobs(const msg::object_view& view, msg::log_time now,
                  const std::function<bool(std::string_view key)>& may_delete, std::optional<std::size_t> keep) {
  const auto prefs = read_prefs(view);
  if (!keep)
    keep = keep_limit(prefs);
  const auto failed_after = age_limit_s(prefs, "failedJobsPurgedAfter");
  const auto complete_after = age_limit_s(prefs, "completeJobsPurgedAfter");
  const projection fields({"State", "Current", "EndTime"});
  std::map<std::string, newest_jobs> kept;
  due_list out;
  const auto add = [&out](const due_job& job) {
    if (out.jobs.size() < most_listed_due)
      out.jobs.push_back(job);
    else
      ++out.unlisted;
  };
  view.scan("jobs", "", [&](std::string_view key, const msg::object_ref& stored) {
    msg::work_meter::spend(16);
    const auto machine = machine_of_job(*stored);
    const bool left_behind = !view.get("machines", machine);
    if ((!left_behind && !keep && !failed_after && !complete_after) || !may_delete(key))
      return true;
    json::small_memory trees;
    const auto job = fields.parse(*stored, &trees.get());
    const auto state = json::text_at(job, "State");
    // A job without its machine can never go on, whatever its state.
    if (!left_behind && (json::flag_at(job, "Current") || !has_ended(state)))
      return true;
    const auto ended = parse_time(json::text_at(job, "EndTime"));
    old_job one{{std::string(key), stored->rev}, ended ? ended->seconds : 0};
    const auto& limit = state == "failed" ? failed_after : complete_after;
    const auto age_s = now.ms / job_ms_per_s - one.ended_s;
    one.expired = (limit && age_s > *limit) || (left_behind && age_s > jobs_outlive_machine.count());
    if (one.expired)
      add(one.id);
    if (!keep)
      return true;
    auto& newest = kept[std::string(machine)];
    newest.push(std::move(one));
    if (newest.size() > *keep) {
      if (!newest.top().expired)
        add(newest.top().id);
      newest.pop();
    }
    return true;
  });
  return out;
}

job_purge plan_job_purge(const msg::view_ptr& view, std::span<const due_job> jobs, std::size_t later) {
  const auto& desc = *find_kind("jobs");
  transaction_draft draft(view);
  job_purge out;
  out.remaining = later;
  for (const auto& [key, rev] : jobs) {
    if (const auto stored = view->get("jobs", key); !stored || stored->rev != rev)
      continue;
    // What does not fit into this write is left for the next one.
    if (out.deleted == most_purged || drop_job_log(draft, key) != log_removal::done) {
      ++out.remaining;
      continue;
    }
    remove_object(draft, desc, key);
    ++out.deleted;
  }
  out.plan.body = msg::json_object().number("Deleted", out.deleted).number("Remaining", out.remaining).take();
  out.plan.tx = draft.take();
  return out;
}

} // namespace holdfast::api
