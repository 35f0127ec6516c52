// Threads for requests whose work does not fit into a turn of the event loop. Logins have a worker of their
// own, so that long requests cannot keep users from logging in. Event loop only.
#pragma once

#include "actors/runtime/clock.hpp"
#include "actors/serving/fair_queue.hpp"
#include "net/http/http_exchange.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/thread_pool.hpp>

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

namespace holdfast::api {

struct work_terms {
  /// It is neither refused nor counted when too much waits. The caller bounds such work.
  bool unlimited = false;
  /// It runs on separate threads of normal priority. The others get almost no CPU time on a busy host.
  bool foreground = false;
  /// Asked on the loop when its turn has come. May be empty.
  std::function<bool()> abandoned{};
};

class work_pool {
public:
  /// As many as half the cores, but two at least: no user gets all of them. That is for each priority.
  explicit work_pool(unsigned threads = usual_threads());
  ~work_pool();
  work_pool(const work_pool&) = delete;
  work_pool& operator=(const work_pool&) = delete;

  /// Runs `work` under a meter when it is the user's turn, and comes back to the caller's executor. `spent`
  /// is what the request has used of its budget (limit worker-work), and grows. Throws what the work throws,
  /// msg::work_exceeded, msg::work_cancelled when the client has left, and api_error 503 when too much waits.
  boost::asio::awaitable<void> run(std::string_view user, std::shared_ptr<net::http_exchange> client,
                                   std::chrono::nanoseconds& spent, std::function<void()> work,
                                   const work_terms& terms = ordinary);

  /// Each piece of work may hold a quarter of this as JSON, and gets std::bad_alloc beyond. The default is no limit.
  static void set_process_memory(std::uint64_t bytes);

  [[nodiscard]] std::uint64_t pieces() const { return pieces_; } ///< run so far

private:
  class place;
  struct lane {
    fair_queue queue;
    std::map<fair_queue::ticket, place*> places{};
    std::optional<boost::asio::thread_pool> threads{}; ///< started by its first work
    void begin_next();
  };
  static inline const work_terms ordinary{};
  static unsigned usual_threads();

  unsigned threads_;
  std::uint64_t pieces_ = 0;
  lane background_;
  lane foreground_;
};

} // namespace holdfast::api
