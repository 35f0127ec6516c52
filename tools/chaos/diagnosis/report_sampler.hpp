// Reads the findings of every running member once the faults have lasted, and records the defects that last too. Loop thread only.
#pragma once

#include "tools/chaos/diagnosis/report_checks.hpp"
#include "tools/chaos/faults/fault_monitor.hpp"

namespace holdfast::chaos {

/// Runs `status` or `doctor` at that member. Nothing if it gave no report.
asio::awaitable<std::optional<member_report>> read_command_report(cluster& of, member& at,
                                                                  report_source source);

class report_sampler {
public:
  /// The references must outlive it.
  report_sampler(cluster& of, fault_monitor& faults, run_record& record)
      : cluster_(of), faults_(faults), record_(record) {}

  void start(const asio::any_io_executor& executor);
  asio::awaitable<void> stop();

  /// True while a change of the faults would leave a report unjudged.
  [[nodiscard]] bool is_deciding() const { return sampling_ || !suspects_.empty(); }
  /// Waits for the end of that, but not without limit.
  asio::awaitable<void> await_decision() const;

private:
  asio::awaitable<void> run();
  asio::awaitable<void> sample();
  asio::awaitable<std::optional<member_report>> read_console(member& at);
  [[nodiscard]] report_conditions conditions();
  void judge(const std::vector<report_defect>& defects);
  void forget_suspects();

  cluster& cluster_;
  fault_monitor& faults_;
  run_record& record_;
  struct suspect {
    report_property property;
    std::int64_t since;
  };
  std::map<std::string, suspect> suspects_; ///< by report_defect::key
  std::set<std::string> confirmed_;
  std::int64_t faults_changed_ = 0; ///< as the suspects have it
  std::int64_t commands_due_ = 0;
  std::size_t turn_ = 0; ///< selects the member at which the commands run
  bool sampling_ = false;
  bool running_ = false;
  bool stopping_ = false;
};

} // namespace holdfast::chaos
