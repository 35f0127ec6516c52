// The two frames of a watch between members, fields as in util/wire.hpp. The watcher asks again and again, and each question
// says all that its answer needs. So neither a lost frame nor a restart on the other side loses a watch.
//
//   frame_watch   u64 id; text watcher; text actor; u64 run; u64 number (the life that is watched)
//   frame_down    u64 id; u64 run; u64 number; u64 run; u64 number (that life, the next); u8 how (0: it lives); text reason
//
// Names have 1 to 64 printable characters, a reason at most 256. A later version may add bytes behind these. Pure; fuzzed.
#pragma once

#include "messages/watches.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::peer {

struct watch_question {
  std::uint64_t id = 0;
  std::string watcher;
  std::string actor;
  msg::actor_life life;
  bool operator==(const watch_question&) const = default;
};

struct watch_answer {
  std::uint64_t id = 0;
  msg::actor_life life;
  msg::actor_life next;
  std::optional<msg::down_how> how; ///< nothing: that life has not ended
  std::string reason;
  bool operator==(const watch_answer&) const = default;
};

[[nodiscard]] std::string encode_watch(const watch_question& question);
/// Shortens the reason, and puts '?' for what is not printable.
[[nodiscard]] std::string encode_watch(const watch_answer& answer);
/// Nothing when malformed.
[[nodiscard]] std::optional<watch_question> decode_watch_question(std::string_view body);
[[nodiscard]] std::optional<watch_answer> decode_watch_answer(std::string_view body);

} // namespace holdfast::peer
