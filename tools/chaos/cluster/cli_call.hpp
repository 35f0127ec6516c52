// Runs the `holdfast` under test without blocking the loop, and without the operator's own endpoint, token and cache. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

struct cli_call {
  std::vector<std::string> words;
  /// The command connects to this member. It also runs on that member's host, where has_hosts() says so.
  const member* at = nullptr;
  bool as_owner = false; ///< with the credential in the member's data directory, instead of the password
  milliseconds limit{30'000};
};

struct cli_result {
  int status = -1; ///< -1: it did not exit by itself within the limit
  std::string output;
  std::string errors;

  /// For a message about a failed command.
  [[nodiscard]] std::string failure() const;
};

/// False where members are only addresses on loopback, so that a command cannot share the faults of a member's links.
[[nodiscard]] bool has_hosts(cluster& of);

asio::awaitable<cli_result> run_cli(cluster& on, cli_call call);

} // namespace holdfast::chaos
