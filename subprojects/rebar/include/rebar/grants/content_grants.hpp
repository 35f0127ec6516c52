// Keeps changes of content and preferences from widening what has been approved. Any thread.
#pragma once

#include "objects/write_plans.hpp"
#include "rebar/grants/grant_record.hpp"

namespace holdfast::api {

/// The grants of the defaultWorkflow and the defaultStage.
[[nodiscard]] grant_record default_grants(const transaction_draft& draft);
/// Lets `asker` approve what the draft adds to these. With `again`, it also approves what lacks a grant.
void follow_defaults(transaction_draft& draft, const identity* asker, bool again = false);

/// For an object that the draft creates, changes or deletes. Throws api_error 403.
void follow_granted_object(transaction_draft& draft, const identity* asker, std::string_view prefix,
                           std::string_view key);

} // namespace holdfast::api
