#include "tools/chaos/faults/guard_faults.hpp"

#include "tools/chaos/cluster/process_family.hpp"

#include <algorithm>
#include <csignal>

namespace holdfast::chaos {

namespace {

using namespace std::chrono_literals;

/// -1: there is none just now.
pid_t find_helper(const member& one, const std::string& name) {
  const auto family = family_of(one.process.pid());
  const auto found = std::find_if(family.begin(), family.end(),
                                  [&](const auto& each) { return each.name == name && each.state != 'Z'; });
  return found == family.end() ? -1 : found->pid;
}

/// Or it is gone altogether: its keeper does not wait for a guard that stands still.
bool is_struck(int signal, pid_t pid) {
  const auto now = find_process(pid);
  return !now || now->state == 'Z' || (signal == SIGSTOP && now->state == 'T');
}

} // namespace

asio::awaitable<std::string> act_on_guard(action_kind what, member& one, milliseconds patience) {
  const bool keeper = what == action_kind::kill_keeper || what == action_kind::pause_keeper;
  const int signal =
      what == action_kind::pause_guard || what == action_kind::pause_keeper ? SIGSTOP : SIGKILL;
  const std::string name = keeper ? "holdfast-keeper" : "holdfast-guard";
  const auto end = now_ns() + patience.count() * 1'000'000;
  if (!one.process.running())
    co_return "it is not running";
  pid_t pid = find_helper(one, name);
  while (pid < 0 && now_ns() < end) { // it is being replaced
    co_await sleep_for(5ms);
    pid = find_helper(one, name);
  }
  if (pid < 0)
    co_return "it has no process " + name;
  if (signal == SIGSTOP)
    one.stopped_helpers.push_back(pid);
  ::kill(pid, signal);
  while (!is_struck(signal, pid)) {
    if (now_ns() > end)
      co_return name + " goes on";
    co_await sleep_for(1ms);
  }
  co_return "";
}

} // namespace holdfast::chaos
