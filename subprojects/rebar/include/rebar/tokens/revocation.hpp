// Keeps what belonged to a deleted object, or to an earlier Secret, from its successor (store/salts.hpp). Any thread.
#pragma once

#include "objects/write_plans.hpp"

namespace holdfast::api {

/// For an object that the draft creates, changes or deletes. Throws api_error 403.
void renew_salts(transaction_draft& draft, const write_request& request, const kind& desc,
                 std::string_view key);

/// A token that becomes valid when the machine itself next changes its Secret, to `secret`. Throws api_error.
[[nodiscard]] std::string next_machine_token(const msg::object_view& view, const identity& asker,
                                             std::string_view machine, std::string_view secret,
                                             msg::log_time now);

/// A new machine may have the Uuid of a deleted one, whose jobs are still kept. Unless its creator may read these,
/// they stop naming it.
void detach_earlier_jobs(transaction_draft& draft, const write_request& request, std::string_view machine);

} // namespace holdfast::api
