// Tells an exported machine that comes back from an assignment of its workflow. Pure; any thread.
#pragma once

#include "objects/write_plans.hpp"
#include "rebar/jobs/task_list.hpp"

namespace holdfast::api {

enum class record_origin : std::uint8_t {
  written,  ///< by the client, or made from the record of another server
  copied,   ///< an earlier record of this server, whose task list the usual rules judge
  imported, ///< the same, and its task list is stored as it was sent
};

/// Whether the list is that of a workflow with an installer. Only the server makes one, when it begins the workflow.
[[nodiscard]] bool is_installer_workflow_list(const task_list& list);

/// `before` is null for a new machine. Only a user's write can be a copy.
[[nodiscard]] record_origin origin_of_record(const transaction_draft& draft, const write_request& request,
                                             const json::value* before, const json::value& sent);

} // namespace holdfast::api
