// What can be known about an installation before the old system is stopped. Pure; any thread.
#pragma once

#include "objects/transaction_draft.hpp"
#include "rebar/jobs/task_list.hpp"
#include "util/json_value.hpp"

namespace holdfast::api {

/// Why an installer in `list` that checks orders cannot succeed, each with its remedy.
[[nodiscard]] std::vector<std::string> installer_obstacles(const transaction_draft& draft,
                                                           const json::value& machine, const task_list& list);

/// Names another machine that has a port of this one; empty if there is none.
[[nodiscard]] std::string shared_port_text(const msg::object_view& view, const json::value& machine);

/// Whether a profile, a stage or the machine has the param by which drpcli's agent changes stages.
[[nodiscard]] bool has_stage_map(const msg::object_view& view, const json::value& machine);

} // namespace holdfast::api
