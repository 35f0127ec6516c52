// Looks at the cluster all the time while a run lasts: who is active, who carries the virtual address,
// whether a majority is well. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/workload/timeline.hpp"

#include <functional>
#include <string>
#include <vector>

namespace holdfast::chaos {

class samplers {
public:
  /// `on_active` is told of every member that says it is active.
  samplers(cluster& of, run_record& into, std::function<void(unsigned member)> on_active)
      : cluster_(of), record_(into), on_active_(std::move(on_active)) {}

  void start(asio::any_io_executor executor);
  /// Ends the samplers. Returns when all is in the record.
  asio::awaitable<void> stop();

  /// The member that last said it is active; 0: none yet.
  [[nodiscard]] unsigned active() const { return active_; }
  /// Samplers that ended by an exception, one line each.
  [[nodiscard]] const std::vector<std::string>& failures() const { return failures_; }

private:
  asio::awaitable<void> sample_roles();
  asio::awaitable<void> sample_health();
  asio::awaitable<void> close_unfenced_intervals();
  void note_frozen(const cluster_health& now, std::int64_t at);

  cluster& cluster_;
  run_record& record_;
  std::function<void(unsigned)> on_active_;
  std::vector<std::string> failures_;
  unsigned active_ = 0;
  unsigned running_ = 0;
  bool sampling_ = true;
};

} // namespace holdfast::chaos
