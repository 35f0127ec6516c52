// Shows the requests of one connection among an actor's tasks and in its traces, although they run outside its executor.
#pragma once

#include "actors/runtime/actor_directory.hpp"
#include "actors/runtime/inspection/task_list.hpp"
#include "actors/runtime/message_recorder.hpp"

#include <caf/atom.hpp>
#include <chrono>

namespace holdfast::runtime {

class external_requests {
public:
  /// First request loop, as the destructor. `card` may be null. The requests wait for nothing but the actor `awaited`.
  external_requests(actor_card* card, const std::string& user, label awaited) : card_(card) {
    record_.client = user;
    record_.noted = {"a response", awaited, 0, true};
    if (card_ != nullptr)
      card_->tasks().live.push_back(record_);
  }
  ~external_requests() {
    if (card_ != nullptr && count_ > 0)
      card_->tasks().count_requests(record_.client, count_, record_.started_ns);
  }
  external_requests(const external_requests&) = delete;
  external_requests& operator=(const external_requests&) = delete;

  /// The connection's loop. The request is listed until the result is destroyed.
  [[nodiscard]] auto begin(label name, std::chrono::steady_clock::time_point arrived) {
    record_.started_ns.store(arrived.time_since_epoch().count(), std::memory_order_relaxed);
    record_.name.store(name, std::memory_order_release);
    return std::unique_ptr<external_requests, ender>(this);
  }

private:
  struct ender {
    void operator()(external_requests* requests) const { requests->end(); }
  };

  void end() {
    ++count_;
    if (card_ != nullptr && card_->recorder().traced()) {
      const auto now_ns = std::chrono::steady_clock::now().time_since_epoch().count();
      card_->recorder().offer({.word = static_cast<std::uint64_t>(caf::atom("task")),
                               .began_ns = now_ns,
                               .task = record_.name,
                               .awaited = "the fast path",
                               .awaited_ns = now_ns - record_.started_ns},
                              record_.client);
    }
    record_.name.store(nullptr, std::memory_order_relaxed);
  }

  actor_card* card_;
  task_record record_;
  std::uint64_t count_ = 0;
};

} // namespace holdfast::runtime
