// What the consensus group last told its observer, for an observer that starts later. Any thread.
#pragma once

#include "actors/runtime/published.hpp"
#include "messages/consensus.hpp"

namespace holdfast::runtime {

struct group_snapshot {
  published<msg::role_info> role;
  published<msg::members_ptr> members;
};

} // namespace holdfast::runtime
