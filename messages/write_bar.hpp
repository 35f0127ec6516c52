// Why a node of a synchronous pair refuses writes or file content.
#pragma once

#include <cstdint>
#include <string_view>

namespace holdfast::msg {

/// Why no new write is accepted. What was accepted before still takes effect.
enum class write_bar : std::uint8_t {
  none,
  waiting,  ///< a passive that has no copy yet
  passive,  ///< the other node is active
  asking,   ///< the active was just started and asks the others for their epoch
  yielding, ///< the role is being given up
  fenced,   ///< a newer epoch was heard of
  alone,    ///< `--ha-sync strict` and no standby in sync
};

/// For people, after "This node takes no writes: ".
[[nodiscard]] constexpr std::string_view to_string(write_bar why) {
  switch (why) {
  case write_bar::none:
    return "";
  case write_bar::waiting:
    return "it is waiting for its first copy of the active node's data";
  case write_bar::passive:
    return "another node is active";
  case write_bar::asking:
    return "it has just started and is checking whether another node was promoted";
  case write_bar::yielding:
    return "it is stepping down";
  case write_bar::fenced:
    return "another node was promoted";
  case write_bar::alone:
    return "no standby is in sync, and --ha-sync strict forbids writes to only one disk; if the standby is "
           "permanently lost, start this node with --ha-sync bounded until another one is in sync";
  }
  return "";
}

/// Where content is that is about to get a name.
enum class content_copies : std::uint8_t {
  enough,  ///< every standby in sync holds it, and there is one; or this node is in no pair
  alone,   ///< no standby holds it: the answer says so
  refused, ///< it gets no name: `--ha-sync strict`, or the room does not answer
};

} // namespace holdfast::msg
