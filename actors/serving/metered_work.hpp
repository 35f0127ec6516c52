// Pure work is first tried where it arises. If it takes too long there, it starts again on a work_pool.
#pragma once

#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <optional>

namespace holdfast::serving {

/// The CPU time that one piece of work may take on an event loop.
[[nodiscard]] inline std::chrono::microseconds loop_budget() {
  return std::chrono::microseconds(msg::limit_of::loop_work);
}

/// Leaves the work to the meter of the caller, if there is one.
inline constexpr auto unmetered = std::chrono::microseconds::max();

/// False if `work` was interrupted because it had used up `budget`. Any thread.
template <class Work>
[[nodiscard]] bool completes_within(std::chrono::microseconds budget, Work&& work) {
  try {
    std::optional<msg::work_meter> meter;
    if (budget != unmetered)
      meter.emplace(budget);
    work();
    return true;
  } catch (const msg::work_exceeded&) {
    return false;
  }
}

} // namespace holdfast::serving
