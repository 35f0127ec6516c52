// Connects the state machine of task_list.hpp to stored machines and jobs. Pure; any thread.
#pragma once

#include "objects/transaction_draft.hpp"
#include "rebar/jobs/task_list.hpp"
#include "util/json_value.hpp"

namespace holdfast::api {

[[nodiscard]] task_list task_list_of(const json::value& machine);
void put_task_list(const task_list& list, json::value& machine, json::allocator& memory);

/// `draft` outlives the result.
[[nodiscard]] task_sources task_sources_in(const transaction_draft& draft);

/// The job that the machine's CurrentJob names. A failure if that is another machine's, since clients can set the field.
[[nodiscard]] msg::result<json::document> current_job(const msg::object_view& view,
                                                      const json::value& machine);
/// Whether it is `created` or `running`.
[[nodiscard]] bool is_under_way(const json::value& job);
/// Whether the job is for the entry at the machine's CurrentTask.
[[nodiscard]] bool is_for_current_task(const json::value& machine, const json::value& job);
/// The entries of the machine's Tasks that have not finished.
[[nodiscard]] std::span<const json::value> unfinished_entries(const msg::object_view& view,
                                                              const json::value& machine);

} // namespace holdfast::api
