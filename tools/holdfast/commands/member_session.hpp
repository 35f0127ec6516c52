// For commands that must reach one member, and not whoever answers at the virtual address.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

#include <chrono>
#include <memory>
#include <string>

namespace holdfast::cli {

/// The row of `peers` (session::members) with that name or ConsensusID; with an empty word, that of the server named. Throws
/// failure when there is none.
[[nodiscard]] const value& member_among(context& c, const value& peers, const std::string& word);

/// Its name, else its ConsensusID.
[[nodiscard]] std::string name_of_member(const value& peer);

/// With the member itself. Each request is tried once, and for no longer than `limit`.
[[nodiscard]] std::unique_ptr<session> session_with(context& c, const value& peer,
                                                    std::chrono::seconds limit);

/// `ha upgrade`, `ha restart`, `ha drain`.
void add_upgrade_commands(CLI::App& ha, context& c);
/// `start` and `status` below `system upgrade`, as drpcli has them.
void add_upgrade_steps(CLI::App& upgrade, context& c);
/// `ha address`, `ha leave`, `ha dissolve`.
void add_change_commands(CLI::App& ha, context& c);
void add_support_command(CLI::App& app, context& c);
/// What `ha doctor` prints: {"Findings", "Members"}.
[[nodiscard]] document doctor_report(context& c);

/// Posts a role change and prints the response. If the server responds before the role has moved, waits for the move.
void change_role(context& c, const std::string& path, const std::string& body);

} // namespace holdfast::cli
