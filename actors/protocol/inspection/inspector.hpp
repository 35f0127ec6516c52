// Inspects this member's actors. It depends on none of them. First request loop only.
#pragma once

#include "actors/protocol/inspection/actor_names.hpp"
#include "actors/protocol/inspection/report.hpp"

#include <boost/asio/awaitable.hpp>

namespace holdfast::protocol {

/// Waits up to 100 ms for the actors to describe their state, and otherwise reports the last one.
boost::asio::awaitable<std::vector<actor_report>> inspect_actors(std::vector<runtime::card_ptr> cards,
                                                                 member_list members);

} // namespace holdfast::protocol
