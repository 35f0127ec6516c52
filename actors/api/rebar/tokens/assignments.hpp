// A task, stage or profile gives its machine extra claims, secure values and profile tokens. Whoever assigns one
// must not gain permissions by that, least of all the machine itself. Such an assignment is still stored, as in
// earlier releases, but it is listed in the machine's Meta and gives nothing until it is approved. Pure; any thread.
#pragma once

#include "actors/api/access/claims.hpp"
#include "actors/api/objects/write_plans.hpp"

namespace holdfast::api {

/// The Meta key. Its value is a comma-separated list of KIND/NAME.
inline constexpr std::string_view unapproved_key = "unapproved-assignments";
/// If this param is true in the profile `global`, all assignments count as approved.
inline constexpr std::string_view trust_param = "security/trust-machines";

[[nodiscard]] bool machines_are_trusted(const msg::object_view& view);

/// False also for a task that is not in the machine's list.
[[nodiscard]] bool is_approved(const msg::object_view& view, const json::value& machine,
                               std::string_view kind, std::string_view name);
/// The error text for an assignment that is not approved, with the commands that approve it.
[[nodiscard]] std::string unapproved_text(const json::value& machine, std::string_view kind,
                                          std::string_view name);

/// Updates the list after any change of a machine's assignments or Meta. `before` is null for a new machine.
void follow_assignments(const msg::object_view& view, const identity* asker, const json::value* before,
                        json::value& after, json::allocator& memory);

/// kind_rules::warnings of machines.
[[nodiscard]] std::vector<std::string> assignment_warnings(const json::value& machine,
                                                           const transaction_draft& draft);

/// Judges a change of the Profiles of a profile or stage; throws api_error 403. A profile token or a tenant could
/// otherwise reach foreign secure values by including their profile in one that is approved.
void check_included_profiles(const msg::object_view& view, const identity* asker, const json::value* before,
                             const json::value& after);

/// The claims of a task's ExtraRoles, then its ExtraClaims.
[[nodiscard]] std::vector<claim> task_claims(const msg::object_view& view, std::string_view task);
/// agent_model::inherited_claims: those of the job's task, if that is approved for the job's machine.
[[nodiscard]] std::vector<claim> inherited_job_claims(const msg::object_view& view, const json::value& job);
/// Lines for the job's log about the extra claims of its task that it does not get. Empty: it gets all.
[[nodiscard]] std::string missing_claims_notes(const msg::object_view& view, const json::value& machine,
                                               std::string_view task);

} // namespace holdfast::api
