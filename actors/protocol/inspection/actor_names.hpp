// Actors know members by their IDs, and people by their names. Any thread.
#pragma once

#include "actors/runtime/actor_directory.hpp"
#include "messages/routing_view.hpp"

namespace holdfast::protocol {

using member_list = std::vector<msg::routed_member>;

/// Replaces each ID of a member whose name is unique, and cuts the result to about 200 bytes.
[[nodiscard]] std::string with_member_names(std::string_view text, const member_list& members);

/// The actor `name`, or all actors if that is empty.
[[nodiscard]] std::vector<runtime::card_ptr> find_actors(const runtime::actor_directory& directory,
                                                         const member_list& members, std::string_view name);
[[nodiscard]] std::string no_such_actor(std::string_view name);

} // namespace holdfast::protocol
