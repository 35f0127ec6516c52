// An actor watches an actor of another member (architecture §2). A watch is a monitor, never a link: nothing ends here because
// something ended there. Pure values; messages/supervision.hpp has the calls.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::msg {

/// One life of an actor, from its start to its end.
struct actor_life {
  std::uint64_t run = 0;    ///< which start of its daemon
  std::uint64_t number = 0; ///< counts from 1 within a run; 0: whichever lives now, or comes next
  bool operator==(const actor_life&) const = default;
};

struct watch_order {
  std::string
      watcher; ///< name of the actor that watches; it has one watch on each actor, and a second replaces it
  std::string member; ///< raft id
  std::string actor;  ///< at most 64 bytes, as `watcher`
  actor_life life;
};

enum class down_how : std::uint8_t {
  ended = 1,     ///< another life follows
  failed,        ///< its supervisor gave it up
  no_such_actor, ///< also when the member is watched too often already
  node_lost,     ///< the member cannot be reached from here; the actor may well live
};

/// The one answer to a watch. Whoever watches `next` then is told every life's end once, however long the link was cut.
struct remote_down {
  std::string member;
  std::string actor;
  actor_life life;
  actor_life next;
  down_how how = down_how::ended;
  std::string reason; ///< for people; empty: an orderly end, or one that is too long ago
};

} // namespace holdfast::msg
