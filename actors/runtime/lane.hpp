// A lane: a queue of actors that have messages, a token that one thread holds while it runs them, and the event loop that takes
// the token whenever nobody else does (architecture §2). Two actors of one lane never run at the same time.
//
// Waking a thread costs a lone client more than the work that it is woken for. So a thread that brings a single job to an idle lane
// may run it on the spot (lane::visit). That is for lanes whose actors own no socket and no timer of Asio.
#pragma once

#include <boost/asio/io_context.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>

namespace holdfast::runtime {

class lane final : public caf::execution_unit {
public:
  /// While it lives, what this thread sends to the lane's actors wakes nobody. Its end sees to them: it runs them on the spot if they
  /// are `single` and the lane is idle, and leaves to the lane's loop whatever a few turns do not finish.
  /// The thread holds no lock, blocks nowhere in between, and may run any of the lane's actors at the end.
  class visit {
  public:
    /// Null: nothing is changed.
    visit(lane* of, bool single);
    ~visit();
    visit(const visit&) = delete;
    visit& operator=(const visit&) = delete;

  private:
    lane* lane_;
    bool single_;
  };

  /// `context` is what the actors are resumed with: it schedules those that name no lane of their own.
  lane(boost::asio::io_context& home, caf::execution_unit& context);

  /// Any thread.
  void exec_later(caf::resumable* job) override;

  /// The lane whose actor the calling thread runs; null: none.
  [[nodiscard]] static const lane* present();
  /// Number of the job that is being run, counted from 1; 0 while there is none. Any thread.
  [[nodiscard]] std::uint64_t job_in_hand() const;

private:
  /// Posts a turn to the home loop, unless one is on its way or the token's holder will. The caller holds the lock.
  void wake_home();
  /// Takes the token, runs at most so many jobs, and gives it back.
  void run(std::unique_lock<std::mutex> held, std::size_t most) noexcept;

  boost::asio::io_context& home_;
  caf::execution_unit& context_;
  mutable std::mutex mutex_; ///< of all that follows; never held while an actor runs
  std::deque<caf::resumable*> ready_;
  std::uint64_t jobs_ = 0;
  bool running_ = false; ///< the token
  bool posted_ = false;
};

} // namespace holdfast::runtime
