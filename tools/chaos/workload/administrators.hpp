// Clients that run administrative commands without waiting for each other or for the cluster to settle, and look at the effect of
// each success. They also restart daemons that exit by themselves, as a service manager would. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/workload/admin_commands.hpp"
#include "tools/chaos/workload/timeline.hpp"

#include <functional>
#include <random>

namespace holdfast::chaos {

class administrators {
public:
  using reporter = std::function<void(const std::string&)>;
  administrators(cluster& over, const scenario& what, run_record& record, std::uint64_t seed,
                 reporter report);

  void start(const asio::any_io_executor& executor);
  /// Lets no further command begin.
  void stop() { stopping_ = true; }
  /// After the faults have ended: waits for the last commands, and then until the cluster has finished or undone each one. Returns
  /// what is wrong, or an empty string.
  asio::awaitable<std::string> finish();

private:
  asio::awaitable<void> run_client();
  asio::awaitable<void> restart_daemons();
  /// Returns null if the command makes no sense now.
  asio::awaitable<member*> choose_subject(admin_command command);
  asio::awaitable<bool> perform(admin_command command, member& subject);
  asio::awaitable<void> replace(member& subject);
  /// Whether a removal of the member may still take effect.
  [[nodiscard]] bool may_be_leaving(const member& one) const;
  asio::awaitable<std::string> describe_unsettled(std::string& members);

  cluster& cluster_;
  const scenario& what_;
  run_record& record_;
  std::mt19937_64 dice_;
  admin_commands_client commands_;
  reporter report_;
  unsigned running_ = 0;
  bool stopping_ = false;
  /// The daemon guards removals against each other, but cannot guard the loss of a disk.
  bool replacing_ = false;
  std::string failure_;
};

} // namespace holdfast::chaos
