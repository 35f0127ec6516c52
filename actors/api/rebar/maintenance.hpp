// What the active node does in the background. Each task ends with its term.
#pragma once

#include "actors/api/system/active_term.hpp"

namespace holdfast::api {

runtime::task add_missing_flags(std::shared_ptr<active_term> term);
runtime::task purge_jobs(std::shared_ptr<active_term> term);
runtime::task move_job_logs(std::shared_ptr<active_term> term);
runtime::task repack_job_logs(std::shared_ptr<active_term> term);
runtime::task revalidate_dependants(std::shared_ptr<active_term> term);
runtime::task unpack_isos(std::shared_ptr<active_term> term);

} // namespace holdfast::api
