// Decides which costly work gets one of a few threads: fair queueing between users by CPU time. The user who
// used least lately is next. No user ever has every thread, so a user who asks for all of them delays the
// others by one piece of work at most. Pure: one owner, times come from the caller.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

class fair_queue {
public:
  using time = std::chrono::steady_clock::time_point;
  using ticket = std::uint64_t;

  explicit fair_queue(unsigned threads) : threads_(threads) {}

  /// A place in the user's line. Nothing when the line is full (limits waiting-work and waiting-work-in-all).
  /// An `unlimited` place is always given, and does not count against these limits.
  [[nodiscard]] std::optional<ticket> enter(std::string_view user, bool unlimited = false);
  /// The work that may begin now, or nothing. Call it again until it returns nothing.
  [[nodiscard]] std::optional<ticket> next(time now);
  /// Gives a place back, whether its work began or not. `used`: CPU time.
  void leave(ticket which, std::chrono::nanoseconds used, time now);

  [[nodiscard]] std::size_t waiting() const { return waiting_; }

private:
  struct account {
    std::map<ticket, bool> waiting; ///< true: counts against the limits
    std::size_t counted = 0;
    unsigned running = 0;
    std::chrono::nanoseconds used{}; ///< halved every few seconds
    time as_of;
  };
  using accounts = std::map<std::string, account, std::less<>>;
  static void age(account& of, time now);
  /// False if the ticket was not waiting.
  bool dequeue(account& from, ticket which);

  unsigned threads_;
  unsigned running_ = 0;
  std::size_t waiting_ = 0;
  std::size_t counted_ = 0;
  ticket last_ = 0;
  accounts accounts_;
  std::map<ticket, accounts::iterator> owners_;
};

} // namespace holdfast::api
