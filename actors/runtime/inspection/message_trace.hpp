// The messages that one client traces. They are filtered as they are handled, so that a rare one is found among many.
// Any thread.
#pragma once

#include "actors/runtime/message_recorder.hpp"

namespace holdfast::runtime {

class message_trace {
public:
  struct entry {
    recorded_message message;
    std::string from;
  };
  struct batch {
    std::vector<entry> entries;
    std::uint64_t dropped = 0; ///< matches beyond the buffer's size
  };

  /// Each word of `filter` must occur in a message's type, task, sender or wait, in any case. One with a leading `!` must not.
  explicit message_trace(std::string_view filter);

  void offer(const recorded_message& message, std::string_view from);
  [[nodiscard]] batch take();

private:
  std::vector<std::string> words_;
  std::mutex mutex_;
  batch pending_;
};

} // namespace holdfast::runtime
