// Runs one job: claims it, performs its actions, and reports the result.
#pragma once

#include "tools/agent/api_client.hpp"
#include "tools/agent/rules.hpp"

#include <filesystem>
#include <functional>
#include <optional>

namespace holdfast::agent {

/// Nothing if another agent has claimed the job. `before_report` gets the result while the job is still running.
/// Task directories are made in `runner_directory`.
std::optional<outcome> run_job(api_client& client, const json::value& job,
                               const std::filesystem::path& runner_directory,
                               const std::function<void(const outcome&)>& before_report);

/// Removes the processes and files that run_job() left behind when its agent died, and nothing else.
void remove_task_directories(const std::filesystem::path& runner_directory);

/// Fails a job that is still `running` although its agent has died.
void report_interruption(api_client& client, const json::value& job);

} // namespace holdfast::agent
