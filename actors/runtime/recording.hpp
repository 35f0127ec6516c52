// Whether the recorder of messages, the marks of writes and their times are kept. In holdfastd they always are. holdfastd-unsafe
// lets the bench switch them, so that one running process is compared with itself (tools/holdfastd/start/recording_switch.cpp).
// Any thread.
#pragma once

#include <atomic>

namespace holdfast::runtime {

inline std::atomic<bool> recording_on{true};

[[nodiscard]] inline bool recording() {
  return recording_on.load(std::memory_order_relaxed);
}

} // namespace holdfast::runtime
