// The steps of commands that change the cluster's records in one transaction, and of the leader's upkeep. Pure.
#pragma once

#include "actors/cluster/commands/cluster_view.hpp"
#include "messages/cluster_calls.hpp"

namespace holdfast::cluster {

/// As the object stands in `view`.
[[nodiscard]] msg::precondition unchanged_since(const msg::object_view& view, std::string_view prefix,
                                                std::string_view key);
[[nodiscard]] msg::transaction replace_global(const msg::object_view& view, const msg::global_record& next,
                                              std::string principal);

/// For a command that needs nothing but the active member.
[[nodiscard]] command_step plan_on_active(const cluster_view& now);
[[nodiscard]] command_step plan_priorities(const cluster_view& now, const msg::manage_priorities& call);
[[nodiscard]] command_step plan_dissolution(const cluster_view& now, const msg::dissolve_cluster& call);
/// `asker` is a ConsensusID.
[[nodiscard]] command_step plan_backup_turn(const cluster_view& now, const std::string& asker, bool made);

/// What the leader does next to complete an interrupted change; step::proceed if nothing. Records without a member stay unless
/// `idle`, because a command may be between its steps.
[[nodiscard]] command_step plan_completion(const cluster_view& now, bool idle);

} // namespace holdfast::cluster
