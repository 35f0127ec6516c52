// The backups that the cluster expects: their routes, and the errors that become their findings.
#pragma once

#include "actors/api/system/system_services.hpp"

namespace holdfast::api {

void add_backup_job_routes(router& into, system_services& with);

/// Raises or resolves backup_job_failed, backup_job_overdue and backup_job_lost.
void report_backup_jobs(const msg::object_view& view, std::uint64_t now_ms);

} // namespace holdfast::api
