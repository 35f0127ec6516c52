// Keeps a machine's token from steering its installer. A param whose definition has the Meta key `holdfast/user-only`
// is rendered as if only users had written the machine's Params and Profiles. Log format 6. Pure; any thread.
//
//   prefix         key    object
//   _user_values   UUID   {"Params": {NAME: the user's value, or null}, "Profiles": [the user's list]}
//
// The row has only what differs from the machine.
#pragma once

#include "objects/write_plans.hpp"
#include "rebar/params/param_sources.hpp"

namespace holdfast::api {

inline constexpr std::string_view user_values_prefix = "_user_values";

[[nodiscard]] bool is_user_only(const msg::object_view& view, std::string_view param);

/// After a client's change of a machine's Params or Profiles. `before` is null for a new machine. A user who sets the
/// `named` param approves it also if its value stays.
void follow_user_values(transaction_draft& draft, const identity* asker, const json::value* before,
                        const json::value& after, std::string_view named = {});

/// The row, or null if there is none or machines are trusted.
[[nodiscard]] json::document user_values_of(const transaction_draft& draft, std::string_view machine);
[[nodiscard]] json::document user_values_of(const msg::object_view& view, std::string_view machine);
/// Where to look for a user-only param, the machine first. `own` is the stored machine, and `values` its row.
[[nodiscard]] std::vector<param_source> user_param_sources(const msg::object_view& view,
                                                           const json::value& machine,
                                                           const msg::object_ref& own,
                                                           const json::value& values, std::string_view param);
/// What the row sets aside, as params/NAME, and as profiles/NAME for each that was added or removed.
[[nodiscard]] std::vector<std::string> machine_written(const json::value& values, const json::value& machine);

} // namespace holdfast::api
