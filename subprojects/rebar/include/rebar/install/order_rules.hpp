// Decides which write of a machine gives or withdraws an order to erase. Pure; any thread.
#pragma once

#include "rebar/install/copied_record.hpp"

namespace holdfast::api {

/// Undoes what a client has written to the keys of machine_marks.hpp. A new machine keeps those of a copied record.
void protect_marks(const json::value* before, json::value& after, record_origin origin,
                   json::allocator& memory);

/// Whether changing the machine's list to `next` begins an installation that it has been through.
[[nodiscard]] bool repeats_installation(const transaction_draft& draft, const json::value& machine,
                                        const task_list& next);

struct machine_change {
  const json::value* before; ///< null for a new machine
  record_origin origin = record_origin::written;
  bool restarts = false; ///< the client sent 0 as CurrentTask
};

/// After the rules of the task list have changed `after`. Adds warnings to the draft. Throws api_error 422 if `machines
/// reinstall` cannot succeed.
void follow_installation(transaction_draft& draft, const write_request& request, const machine_change& change,
                         json::value& after, json::allocator& memory);

/// After a request for a job has moved the machine on from `was`.
void follow_installer_progress(transaction_draft& draft, const task_list& was, json::value& machine,
                               json::allocator& memory);

} // namespace holdfast::api
