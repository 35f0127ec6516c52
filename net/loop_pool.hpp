// The request loops of a process: the server's own, and further ones with a thread each, which are started when they are first
// needed (architecture §2). All calls on the server's loop, unless they say otherwise.
#pragma once

#include "net/event_loop.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <ctime>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace holdfast::net {

/// How many loops share work that takes so many cores. A loop that is busy for less than 70 % of its time needs no help. Pure.
[[nodiscard]] std::size_t loops_for(double busy_cores, std::size_t most);

class loop_pool {
public:
  struct options {
    std::size_t most = 1; ///< loops, the server's own among them
    bool by_load = true;  ///< false: all of them are used, however little there is to do
  };

  /// One connection on one loop; it counts until its end, which comes before that of the pool.
  class seat {
  public:
    seat(loop_pool& among, std::size_t loop) : among_(among), loop_(loop) { ++among_.seats_[loop_]; }
    ~seat() { --among_.seats_[loop_]; }
    seat(const seat&) = delete;
    seat& operator=(const seat&) = delete;

  private:
    loop_pool& among_;
    std::size_t loop_;
  };

  /// `own` is loop 0. Any thread.
  loop_pool(boost::asio::io_context& own, options how) : own_(own), how_(how) {}
  ~loop_pool() { stop(); }
  loop_pool(const loop_pool&) = delete;
  loop_pool& operator=(const loop_pool&) = delete;

  /// The number of the loop with the fewest seats, among as many as the load is worth; of equal ones the first.
  [[nodiscard]] std::size_t choose();
  /// `loop`: 0, or what choose() said.
  [[nodiscard]] boost::asio::io_context& context(std::size_t loop);
  /// Starts a loop that choose() never names, and that is checked and stopped with the others. Throws std::system_error.
  [[nodiscard]] boost::asio::io_context& add_dedicated(const std::string& thread_name);
  /// Asks each further loop for a sign of life. False: one still owes that of an earlier call.
  [[nodiscard]] bool all_turn();
  /// Ends the further loops. Any thread, once the server's loop has stopped.
  void stop();

private:
  struct further_loop {
    std::atomic<bool> owes_sign = false;
    event_loop loop;
    std::thread thread;
    clockid_t clock{};
  };

  [[nodiscard]] std::size_t worth_using();
  [[nodiscard]] bool start_another();
  further_loop& start_loop(const std::string& thread_name);

  boost::asio::io_context& own_;
  options how_;
  std::vector<std::unique_ptr<further_loop>> started_;
  std::vector<further_loop*> further_;                 ///< loop 1 first
  std::vector<std::size_t> seats_{0};                  ///< by loop
  std::size_t worth_ = 1;
  steady_time measured_at_{};
  std::chrono::nanoseconds used_{}; ///< CPU time of all loops until then
};

} // namespace holdfast::net
