#include "actors/cluster/commands/command_queue.hpp"

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/inspection/waits.hpp"

#include <algorithm>

namespace holdfast::cluster {

boost::asio::awaitable<command_turn> command_queue::wait_for_turn(command_kind kind, std::string activity,
                                                                  std::chrono::milliseconds limit) {
  const auto all = entries_;
  const auto deadline = runtime::clock::now() + limit;
  const auto own = all->list.insert(all->list.end(), {kind, std::move(activity)});
  command_turn turn(&*own, [all, own](const void*) { // also runs after a timeout or a cancellation
    all->list.erase(own);
    all->departures.wake();
  });
  while (own != all->list.begin()) {
    if (runtime::clock::now() >= deadline)
      co_return command_turn();
    const auto& first = all->list.front();
    const runtime::waiting_for waiting("its turn", "cluster", {},
                                       "while the cluster is busy " + first.activity, nullptr, first.request);
    co_await all->departures.changed(all->departures.version(), deadline);
  }
  co_return turn;
}

bool command_queue::contains(command_kind kind) const {
  return std::ranges::count(entries_->list, kind, &entry::kind) > 0;
}

std::string command_queue::describe_busy(const std::string& node) const {
  return node + " is busy" + (is_idle() ? "" : " " + entries_->list.front().activity) +
         ": try again when that is done";
}

void command_queue::describe_state(runtime::actor_state& out) const {
  if (is_idle())
    return out.add("command", "none");
  const auto now = runtime::clock::now();
  const auto& first = entries_->list.front();
  for (const auto& one : entries_->list)
    out.add(&one == &first ? "command" : "queued command", "{}, for {} ms", one.activity,
            runtime::in_ms(now - one.arrived));
  out.waits_for({"the end of a command:", nullptr, {}, "it is busy " + first.activity}, now - first.arrived);
}

} // namespace holdfast::cluster
