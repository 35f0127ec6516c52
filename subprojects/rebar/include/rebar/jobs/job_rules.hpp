// What jobs have beyond other objects (contract §5.1): which task of its machine a new one runs, what its end
// does to the machine, and which old ones go. Pure: any thread; the time comes with the request.
#pragma once

#include "objects/write_plans.hpp"
#include "util/json_value.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// POST jobs. `job` is the shaped body; Uuid, Machine and Context are taken from it, the rest is decided
/// here:
///   201  a new job for the machine's next task, which becomes the machine's current one
///   202  the machine's current job is `incomplete`: that job goes on, nothing changes
///   204  no task is left, the next is for another bootenv or context, or it cannot run and has left a failed job
/// Throws 422 without such a machine, 409 when it is not runnable or available, or is busy.
[[nodiscard]] write_plan plan_new_job(transaction_draft draft, const write_request& request,
                                      json::document& job);

/// POST jobs from an agent. As plan_create(), but a current job that is still `created` is returned with 202 instead of
/// 409: the agent has lost the response that created it, and would answer a 409 by failing the job. Only one client can
/// change the job to `running`, so the task still runs once.
[[nodiscard]] write_plan plan_job_for_agent(const msg::view_ptr& view, const write_request& request);

/// What a changed State brings with it: StartTime and EndTime in the job; a failed job makes its machine not
/// Runnable, the end of the last task completes the machine's workflow.
void follow_job_state(transaction_draft& draft, const write_request& request, const json::value* before,
                      json::value& after, json::allocator& memory);

/// kind_rules::defects of jobs: the machine, State and ExitState.
[[nodiscard]] std::vector<std::string> job_defects(std::string_view key, const json::value& job,
                                                   const transaction_draft& draft);

/// kind_rules::check_delete of jobs: throws ValidationError (422) while the job may still go on.
void refuse_open_job(const transaction_draft& draft, const kind& desc, std::string_view key,
                     const json::value& job);

/// kind_rules::deleting of jobs: the log goes with the job. A log of more pieces than one write may remove is
/// shortened, and the answer (409) asks to delete the job again.
[[nodiscard]] std::optional<write_plan> delete_job_log(transaction_draft& draft, const write_request& request,
                                                       std::string_view key, const json::value& job);

/// kind_rules::deleting of machines: ends the machine's current job. The job is no longer marked as current,
/// and its state becomes failed unless it had ended before.
std::optional<write_plan> end_current_job(transaction_draft& draft, const write_request& request,
                                          std::string_view key, const json::value& machine);

/// The least time for which the jobs of a deleted machine are kept, so that people can still look into them.
inline constexpr std::chrono::seconds jobs_outlive_machine{30 * 60};

struct job_purge {
  write_plan plan;           ///< answers {"Deleted": n, "Remaining": n}
  std::size_t deleted = 0;   ///< by this write
  std::size_t remaining = 0; ///< to be deleted by further ones
};

inline constexpr std::size_t most_purged = 500; ///< in one write

struct due_job {
  std::string key;
  msg::revision rev;
};

/// Bounds the memory of a purge, which may run when little is left.
inline constexpr std::size_t most_listed_due = 50'000;

struct due_list {
  std::vector<due_job> jobs;
  std::size_t unlisted = 0; ///< due as well
};

/// The jobs that ended and are not their machine's current one, as the prefs say: beyond the newest
/// `jobsToKeep` of a machine, or older than `failedJobsPurgedAfter` / `completeJobsPurgedAfter`. Without any
/// prefs, those whose machine is gone for jobs_outlive_machine, whatever their state. `may_delete` hides what the
/// asker has no right to. `keep` replaces `jobsToKeep`. Reads every job.
[[nodiscard]] due_list due_jobs(const msg::object_view& view, msg::log_time now,
                                const std::function<bool(std::string_view key)>& may_delete,
                                std::optional<std::size_t> keep = std::nullopt);

/// Removes up to most_purged of these jobs, and no more than one write holds. A job that has changed since it was
/// found stays, and does not count as remaining. `later` is the number of further jobs that do.
[[nodiscard]] job_purge plan_job_purge(const msg::view_ptr& view, std::span<const due_job> jobs,
                                       std::size_t later = 0);

} // namespace holdfast::api
