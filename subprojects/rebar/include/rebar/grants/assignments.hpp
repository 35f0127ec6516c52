// Updates a machine's grants when a client changes it. A grant covers one run of a task, so a repetition needs approval
// like a new assignment. No assignment is refused: without a grant it only gives nothing. Pure; any thread.
#pragma once

#include "objects/write_plans.hpp"
#include "rebar/grants/job_grants.hpp"

namespace holdfast::api {

/// After any change of a machine by a client. `before` is null for a new machine. `chose_tasks` is false if the client
/// left the list to the server, which may have added prerequisites to it.
void follow_assignments(transaction_draft& draft, const write_request& request, const json::value* before,
                        json::value& after, json::allocator& memory, bool chose_tasks = true);

/// Before a client changes or deletes a job; `after` is null for a deletion. That can make its machine repeat the task.
void follow_job_grants(transaction_draft& draft, const identity* asker, const json::value& before,
                       json::value* after, json::allocator& memory);

/// POST machines/KEY/approve. Throws api_error 403 unless the client can approve all that lacks a grant.
[[nodiscard]] write_plan plan_approval(const msg::view_ptr& view, const write_request& request);

/// The machine's grants as clients see them.
[[nodiscard]] std::string shown_grants(grant_record record);
[[nodiscard]] std::vector<std::string> assignment_warnings(const json::value& machine,
                                                           const transaction_draft& draft);

} // namespace holdfast::api
