// Runs `holdfast status` between two writes whenever the cluster has had time to settle after the last fault. Loop thread only.
#pragma once

#include "tools/chaos/checks/status_report.hpp"
#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

class status_sampler {
public:
  /// `of` and `into` must outlive it. Without `cli`, it takes no samples and every phase counts as checked.
  status_sampler(cluster& of, status_record& into, std::string cli, std::filesystem::path folder)
      : cluster_(of), record_(into), cli_(std::move(cli)), folder_(std::move(folder)) {}

  void start(const asio::any_io_executor& executor);
  asio::awaitable<void> stop();

  /// Call before a fault or repair. A sample in progress is discarded.
  void end_phase();
  /// Call after it. Sampling resumes after `settling`.
  void begin_phase(std::string name, milliseconds settling);
  /// The next sample asks this member first, if it can be reached.
  void ask_first(const member& one);
  /// Whether the report has been found true, or persistently untrue, in this phase.
  [[nodiscard]] bool phase_checked() const { return checked_ || cli_.empty(); }

private:
  asio::awaitable<void> run();
  /// Nothing if the two writes had different outcomes.
  asio::awaitable<std::optional<status_sample>> sample();
  asio::awaitable<bool> can_write();
  [[nodiscard]] std::vector<member*> reachable();
  [[nodiscard]] cluster_health truth();
  [[nodiscard]] std::vector<unsigned> wrong_clocks();
  [[nodiscard]] milliseconds write_limit();
  void note_checked();
  void judge(const status_sample& sample);

  cluster& cluster_;
  status_record& record_;
  std::string cli_;
  std::filesystem::path folder_;
  std::string phase_name_;
  unsigned phase_ = 0;
  std::optional<std::int64_t> due_ns_; ///< none between phases
  std::int64_t untrue_since_ns_ = 0;
  unsigned untrue_samples_ = 0; ///< in a row
  std::size_t turn_ = 0;        ///< selects the member that is asked
  unsigned writes_ = 0;
  bool checked_ = false;
  bool running_ = false;
  bool stopping_ = false;
};

} // namespace holdfast::chaos
