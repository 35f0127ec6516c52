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

/// With the member itself: at its own address, or else relayed by the server that the user named. Each request is tried
/// once on each route, for no longer than `limit`; 0 sets no limit. The session may be used on another thread.
[[nodiscard]] std::unique_ptr<session> session_with(context& c, const value& peer,
                                                    std::chrono::seconds limit);

/// Posts a role change and prints the response. If the server responds before the role has moved, waits for the move.
/// Throws failure unless the address script of the new active member, if it has one, succeeds.
void change_role(context& c, const std::string& path, const std::string& body, const std::string& why = {});
/// Moves the active role off a member that is reached only through the virtual IP, which it would give up before it responds.
void prepare_to_leave(context& c, const value& peer);

} // namespace holdfast::cli
