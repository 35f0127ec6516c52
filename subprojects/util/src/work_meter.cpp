#include "util/work_meter.hpp"

#include <algorithm>
#include <ctime>
#include <utility>

namespace holdfast::msg {

std::chrono::nanoseconds thread_cpu_time() noexcept {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

constinit thread_local work_meter* work_meter::current_ = nullptr;

work_meter::work_meter(std::chrono::nanoseconds budget, const std::atomic<bool>* cancelled, clock now)
    : outer_(std::exchange(current_, this)), cancelled_(cancelled), now_(now), budget_(budget) {}

work_meter::~work_meter() {
  current_ = outer_;
}

void work_meter::look(std::uint64_t units) {
  left_ = units_a_look;
  if (cancelled_ != nullptr && cancelled_->load(std::memory_order_relaxed))
    throw work_cancelled();
  const auto now = now_();
  if (end_.count() == 0)
    end_ = now + budget_;
  constexpr std::uint64_t most = std::uint64_t{1} << 40; // three hours: more would overflow
  const auto ahead = units > units_a_look ? static_cast<std::int64_t>(std::min(units, most)) * unit
                                          : std::chrono::nanoseconds{};
  if (now + ahead >= end_)
    throw work_exceeded();
}

} // namespace holdfast::msg
