// The programs of the statements `run` and `client`, with the endpoints of the cluster in their environment. Loop thread only.
#pragma once

#include "tools/chaos/checks/judge.hpp"
#include "tools/chaos/cluster/cluster.hpp"

#include <list>

namespace holdfast::chaos {

/// The file that a step runs: a name with a slash is relative to the scenario, and any other is looked up in PATH, except that
/// `holdfast` is `cli`. Throws scenario_error if it is no executable file.
[[nodiscard]] std::filesystem::path find_program(const scenario& what, const step& of,
                                                 const std::string& cli);

class user_programs {
public:
  /// Both must outlive it.
  user_programs(cluster& over, const scenario& what) : cluster_(over), what_(what) {}
  ~user_programs();
  user_programs(const user_programs&) = delete;
  user_programs& operator=(const user_programs&) = delete;

  /// Exports the cluster's CA, if the scenario has a program. Throws std::runtime_error.
  asio::awaitable<void> prepare();
  /// Waits for the end of a `run`, and leaves a `client` running. Returns a line for the timeline.
  asio::awaitable<std::string> carry_out(step one);
  /// Sends SIGTERM to the clients, and waits for them.
  asio::awaitable<void> stop_clients();
  /// `run` and `client`, as far as the scenario has them.
  [[nodiscard]] std::vector<check_result> checks() const;

private:
  struct program {
    step of;
    std::filesystem::path log;
    child_process supervisor{};
    bool finished = false;
    bool terminated = false;
    std::string failure{};
  };

  [[nodiscard]] std::vector<std::string> environment(const member& preferred);
  asio::awaitable<void> await_exit(program& one, milliseconds limit);
  asio::awaitable<void> watch(program& one);
  static void abandon(program& one);

  cluster& cluster_;
  const scenario& what_;
  std::list<program> programs_;
};

} // namespace holdfast::chaos
