#include "actors/runtime/lane.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace holdfast::runtime {

namespace {

// So many jobs run before the event loop gets its turn again: long enough to amortise the trip, short enough
// that sockets and timers wait well under a millisecond.
constexpr std::size_t jobs_per_turn = 128;
// One write takes four at most between two waits.
constexpr std::size_t jobs_per_visit = 8;
constexpr std::size_t messages_per_resume = 50;

thread_local const lane* running_lane = nullptr;
thread_local const lane* visited_lane = nullptr;

} // namespace

lane::visit::visit(lane* of, bool single) : lane_(of), single_(single) {
  visited_lane = lane_;
}

lane::visit::~visit() {
  visited_lane = nullptr;
  if (lane_ == nullptr)
    return;
  std::unique_lock held(lane_->mutex_);
  if (single_ && !lane_->running_ && !lane_->posted_)
    lane_->run(std::move(held), jobs_per_visit);
  else
    lane_->wake_home();
}

lane::lane(boost::asio::io_context& home, caf::execution_unit& context)
    : execution_unit(&context.system()), home_(home), context_(context) {}

void lane::exec_later(caf::resumable* job) {
  const std::lock_guard held(mutex_);
  ready_.push_back(job);
  if (visited_lane != this)
    wake_home();
}

const lane* lane::present() {
  return running_lane;
}

std::uint64_t lane::job_in_hand() const {
  const std::lock_guard held(mutex_);
  return running_ ? jobs_ : 0;
}

void lane::wake_home() {
  if (ready_.empty() || running_ || std::exchange(posted_, true))
    return;
  // Under the lock: whoever finds the turn posted may rely on its coming before what he posts next.
  boost::asio::post(home_, [this] {
    std::unique_lock at_home(mutex_);
    posted_ = false;
    run(std::move(at_home), jobs_per_turn); // nobody takes the token while a turn is on its way
  });
}

void lane::run(std::unique_lock<std::mutex> held, std::size_t most) noexcept {
  running_ = true;
  const auto* outer = std::exchange(running_lane, this);
  for (; most > 0 && !ready_.empty(); --most) {
    auto* job = ready_.front();
    ready_.pop_front();
    ++jobs_;
    held.unlock();
    const auto outcome = job->resume(&context_, messages_per_resume);
    if (outcome == caf::resumable::done || outcome == caf::resumable::awaiting_message)
      caf::intrusive_ptr_release(job);
    held.lock();
    if (outcome == caf::resumable::resume_later)
      ready_.push_back(job);
  }
  running_lane = outer;
  running_ = false;
  wake_home();
}

} // namespace holdfast::runtime
