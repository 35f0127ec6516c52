// Keeps the run's record of lasting faults, and of the findings that the members log. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/workload/timeline.hpp"

#include <map>

namespace holdfast::chaos {

class fault_monitor {
public:
  /// Both must outlive it.
  fault_monitor(cluster& of, run_record& into) : cluster_(of), record_(into) {}

  /// Updates the record until the event loop stops.
  void start(const asio::any_io_executor& executor);
  /// Call it after each action.
  void note(const timeline_event& event);
  /// Call it when the nemesis has ended all faults of these members.
  void note_healed(const std::vector<member*>& members);
  /// Brings the record up to date.
  void look();
  /// When a fault last began or ended.
  [[nodiscard]] std::int64_t changed_at() const { return changed_at_; }

private:
  /// A fault that the state of the member does not show.
  struct hidden_fault {
    unsigned member = 0;
    action_kind what = action_kind::stall;
    std::int64_t until = lasting_fault::open;
  };
  struct log_position {
    std::streamoff read = 0;
    unsigned starts = 0;
  };

  asio::awaitable<void> run();
  void add_faults_of(member& one, std::vector<lasting_fault>& out);
  void read_findings(member& one);

  cluster& cluster_;
  run_record& record_;
  std::vector<hidden_fault> hidden_;
  std::map<unsigned, log_position> logs_;
  std::int64_t changed_at_ = 0;
};

} // namespace holdfast::chaos
