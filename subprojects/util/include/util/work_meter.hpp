// Measures what a piece of work costs and ends it when its budget is spent, so that no request holds the
// event loop.
//
// Pure functions that a client can make expensive call work_meter::spend() with a cheap unit: a token parsed,
// a member compared, an object judged. It counts for the innermost meter of the calling thread and looks at
// the clock every few thousand units; without a meter it does nothing. The work must be safe to drop
// half-way. What cannot stop half-way (a pattern searched, a long text copied) is announced before it begins.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>

namespace holdfast::msg {

/// Thrown by spend() when the budget is spent. The work is dropped: begin it again with a larger budget
/// elsewhere, or refuse it.
struct work_exceeded final : std::exception {
  [[nodiscard]] const char* what() const noexcept override { return "the work takes too long"; }
};

/// Thrown by spend() when nobody waits for the result any more.
struct work_cancelled final : std::exception {
  [[nodiscard]] const char* what() const noexcept override { return "the work was cancelled"; }
};

/// CPU time of the calling thread: a thread that the kernel puts aside does no work.
[[nodiscard]] std::chrono::nanoseconds thread_cpu_time() noexcept;

/// In force from its construction to its end, on the thread that made it. Nested meters: the inner one alone
/// counts.
class work_meter {
public:
  using clock = std::chrono::nanoseconds (*)();
  /// Units between two looks at the clock: about 20 us of parsing.
  static constexpr std::uint32_t units_a_look = 2048;
  /// What a unit stands for when more than units_a_look are announced at once.
  static constexpr std::chrono::nanoseconds unit{10};

  /// `cancelled` is borrowed and may be set by another thread; null: never. The budget runs from the first
  /// look at the clock, so that short work, which has none, costs no system call.
  explicit work_meter(std::chrono::nanoseconds budget, const std::atomic<bool>* cancelled = nullptr,
                      clock now = &thread_cpu_time);
  ~work_meter();
  work_meter(const work_meter&) = delete;
  work_meter& operator=(const work_meter&) = delete;

  /// Throws work_exceeded or work_cancelled; also when so many units at once would not fit into what is left.
  static void spend(std::uint64_t units = 1) {
    if (current_ == nullptr)
      return;
    if (units < current_->left_)
      current_->left_ -= static_cast<std::uint32_t>(units);
    else
      current_->look(units);
  }

private:
  void look(std::uint64_t units);

  static constinit thread_local work_meter* current_; // constinit: read without a call
  work_meter* outer_;
  const std::atomic<bool>* cancelled_;
  clock now_;
  std::chrono::nanoseconds budget_;
  std::chrono::nanoseconds end_{}; ///< zero: the clock was not looked at yet
  std::uint32_t left_ = units_a_look;
};

} // namespace holdfast::msg
