// A lane under every order in which three threads can take their steps: two that bring jobs, as a door and the log's writer do, and
// the lane's own loop. A thread stops before each call of the lane and in the middle of each job, which is wherever it holds no lock.
#include "actors/runtime/actor_host.hpp"
#include "actors/runtime/lane.hpp"

#include <doctest/doctest.h>

#include <array>
#include <functional>
#include <semaphore>
#include <thread>
#include <vector>

namespace {

using holdfast::runtime::lane;

/// A thread that runs only while the test waits for it.
class stepped_thread {
public:
  explicit stepped_thread(std::function<void()> work)
      : thread_([this, work = std::move(work)] {
          running = this;
          go_.acquire();
          work();
          over_ = true;
          stopped_.release();
        }) {}
  [[nodiscard]] bool over() const { return over_; }
  void step() {
    go_.release();
    stopped_.acquire();
  }
  /// Ends the step of the calling thread, unless that is the test's own.
  static void pause() {
    if (running == nullptr)
      return;
    running->stopped_.release();
    running->go_.acquire();
  }

private:
  static inline thread_local stepped_thread* running = nullptr;
  std::binary_semaphore go_{0};
  std::binary_semaphore stopped_{0};
  bool over_ = false;
  std::jthread thread_;
};

struct job_book {
  int in_hand = 0;
  bool two_at_once = false;
  std::vector<const void*> brought;
  std::vector<const void*> run;
};

struct noted_job final : caf::resumable {
  explicit noted_job(job_book& in) : book(in) {}
  resume_result resume(caf::execution_unit*, std::size_t) override {
    book.two_at_once = ++book.in_hand > 1 || book.two_at_once;
    book.run.push_back(this);
    stepped_thread::pause();
    --book.in_hand;
    return done;
  }
  void intrusive_ptr_add_ref_impl() override {}
  void intrusive_ptr_release_impl() override {}
  job_book& book;
};

/// Where an order could have gone on otherwise.
struct fork_of_order {
  std::size_t taken = 0;
  std::size_t ways = 0;
};

/// Follows `order` and lengthens it by first choices until all threads are done. True when each job ran once, alone and in its turn.
bool holds_in(caf::execution_unit& context, std::vector<fork_of_order>& order, bool second_is_single) {
  boost::asio::io_context home{1};
  const auto work = boost::asio::make_work_guard(home);
  lane tested(home, context);
  job_book book;
  const auto bring = [&](noted_job& job, bool single) {
    const lane::visit visit(&tested, single);
    book.brought.push_back(&job);
    tested.exec_later(&job);
    stepped_thread::pause();
  };
  std::array jobs{noted_job(book), noted_job(book)};
  std::array threads{stepped_thread([&] { bring(jobs[0], true); }),
                     stepped_thread([&] { bring(jobs[1], second_is_single); }), stepped_thread([&] {
                       home.poll_one();
                       stepped_thread::pause();
                       home.poll_one();
                     })};
  for (std::size_t at = 0;; ++at) {
    std::vector<stepped_thread*> able;
    for (auto& one : threads)
      if (!one.over())
        able.push_back(&one);
    if (able.empty())
      break;
    if (at == order.size())
      order.push_back({0, able.size()});
    able.at(order[at].taken)->step();
  }
  home.poll(); // a job that no posted turn leads to stays where it is
  return !book.two_at_once && book.run == book.brought;
}

} // namespace

TEST_CASE("in every order of three threads, a lane runs each job once, alone and in its turn") {
  boost::asio::io_context unused{1};
  holdfast::runtime::actor_host host(unused, {});
  for (const bool second_is_single : {true, false}) {
    std::vector<fork_of_order> order;
    int orders = 0;
    do {
      REQUIRE(holds_in(*host.system().dummy_execution_unit(), order, second_is_single));
      ++orders;
      while (!order.empty() && ++order.back().taken == order.back().ways)
        order.pop_back();
    } while (!order.empty());
    CHECK(orders > 100);
  }
}
