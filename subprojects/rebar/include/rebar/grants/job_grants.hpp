// What the grants of a machine give to its jobs: extra claims, secure values and profile tokens. Pure; any thread.
#pragma once

#include "rebar/grants/grant_record.hpp"

namespace holdfast::api {

// Params of the profile `global`, which only a superuser can set to true.
/// Jobs need no grants.
inline constexpr std::string_view trust_param = "security/trust-machines";
/// The default workflow has its full grant on every machine that gets it from now on.
inline constexpr std::string_view trust_discovery_param = "security/trust-discovery";

[[nodiscard]] bool is_switched_on(const msg::object_ref& global, std::string_view param);
[[nodiscard]] bool machines_are_trusted(const msg::object_view& view);

/// The claims of a task's ExtraRoles, then its ExtraClaims.
[[nodiscard]] std::vector<claim> task_claims(const msg::object_view& view, std::string_view task);
/// Those of them that the grant gives on this machine.
[[nodiscard]] std::vector<claim> granted_task_claims(const msg::object_view& view, const json::value& machine,
                                                     std::string_view task, const assignment_grant& grant);
/// Whether the grant gives these permissions on secure values.
[[nodiscard]] bool grants_secrets(const assignment_grant& grant, const std::vector<claim>& wanted);
/// Why an assignment gives less than it asks for, with the commands that approve it.
[[nodiscard]] std::string unapproved_text(const msg::object_view& view, const json::value& machine,
                                          std::string_view entry);

/// agent_model::inherited_claims: those of the job's task, if its machine has yet to finish it.
[[nodiscard]] std::vector<claim> inherited_job_claims(const msg::object_view& view, const json::value& job);
/// Lines for the job's log about the extra claims or secure values of its task that it does not get. Empty: it gets all.
[[nodiscard]] std::string missing_claims_notes(const msg::object_view& view, const json::value& machine,
                                               std::string_view task);

/// Leaves the job's token with no more than the machine has. A task that replaces its own workflow can then finish.
void withdraw_job_claims(json::value& job, json::allocator& memory);

} // namespace holdfast::api
