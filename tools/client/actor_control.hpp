// The request that kills, suspends, resumes or revives an actor. Pure.
#pragma once

#include "tools/client/transport.hpp"

namespace holdfast::cli {

/// An empty `member` is the server that was named; then no other one is asked in its place.
[[nodiscard]] inline request actor_control(const std::string& actor, const std::string& verb,
                                           const std::string& member, const std::string& why) {
  request what;
  what.method = "POST";
  what.path = "system/actors/" + actor + "/" + verb;
  what.body = "{}";
  if (!member.empty())
    what.parameters.emplace_back("member", member);
  if (!why.empty())
    what.parameters.emplace_back("why", why);
  what.one_node = member.empty();
  return what;
}

} // namespace holdfast::cli
