// What happened in a run, in order: faults, roles, latencies. It is filled while the run lasts. The checkers
// and the reports read it. Values only; times are nanoseconds of now_ns().
#pragma once

#include "tools/chaos/checks/administration.hpp"
#include "tools/chaos/checks/files.hpp"
#include "tools/chaos/checks/holders.hpp"
#include "tools/chaos/checks/leader_log.hpp"
#include "tools/chaos/checks/locks.hpp"
#include "tools/chaos/checks/status_report.hpp"
#include "tools/chaos/client/etcd_history.hpp"
#include "tools/chaos/client/history.hpp"
#include "tools/chaos/diagnosis/report_checks.hpp"
#include "tools/chaos/faults/fault_record.hpp"
#include "tools/chaos/workload/added.hpp"
#include "tools/chaos/workload/writers.hpp"

#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::chaos {

struct timeline_event {
  std::int64_t at = 0;
  std::string what;
  bool harms_active = false; ///< may take the active away
  std::string failure{};     ///< why it could not be done
  std::optional<action> act{};
  std::vector<unsigned> affected{}; ///< members that were the target and could be harmed so
  bool took_effect = false;
};

/// One member's answer to "are you the active one?".
struct role_sample {
  std::int64_t asked = 0;
  std::int64_t answered = 0;
  unsigned member = 0;
  bool active = false;
  bool reached = false;
};

/// The end of one write or read, for plots and for the time of a failover.
struct tick {
  std::int64_t called = 0;
  std::int64_t returned = 0;
  bool write = false;
  op_outcome outcome = op_outcome::ok;
  bool failed = false; ///< not served although the member asked was there: 5xx, or no answer
};

struct liveness_record {
  std::string majority;  ///< the members that were healed
  std::int64_t took = 0; ///< until they served for good, or were given up
  std::string failure{};
  std::vector<unsigned> cut_off{}; ///< healed members whose link to the active one stayed blocked
};

/// From a promotion without the consent of the active node until all other nodes follow one. Two may serve meanwhile.
struct unfenced_interval {
  static constexpr std::int64_t open = std::numeric_limits<std::int64_t>::max();
  std::int64_t from = 0;
  std::int64_t until = open;
};

struct run_record {
  history registers;
  std::vector<addition> set;
  std::vector<addition> appended;
  std::vector<file_operation> files; ///< those of one path in their order
  std::vector<tick> ticks;
  std::vector<timeline_event> events;
  std::vector<term_start> terms; ///< from the members' logs, in order of time
  bool true_clocks = true;       ///< the logs' times can be believed
  std::vector<acknowledgement> acknowledged;
  std::vector<std::string> failures; ///< what the first failed requests were answered, see tick::failed
  std::vector<role_sample> roles;
  holder_record address; ///< the virtual one
  std::int64_t load_from = 0;
  std::int64_t load_until = 0;
  status_record status;
  std::vector<admin_operation> administration;
  std::vector<unfenced_interval> unfenced; ///< each is added when its promotion has returned; they may overlap
  std::vector<std::string> crashes;
  std::vector<std::string> internal_errors; ///< responses with the status 500
  etcd_history etcd;
  std::optional<liveness_record> liveness;
  std::int64_t unix_ns_at_zero = 0; ///< the wall clock when now_ns() was 0
  std::vector<lasting_fault> faults;
  std::vector<logged_finding> findings;
  diagnosis_record diagnosis;
  std::vector<lock_hold> locks;
  std::size_t single_copies = 0; ///< additions that a node of a pair acknowledged alone
};

struct latency_summary {
  std::size_t acknowledged = 0;
  std::size_t refused = 0;
  std::size_t unknown = 0;
  double median_ms = 0;
  double p99_ms = 0;
  double longest_ms = 0;
};
[[nodiscard]] latency_summary summarize(const std::vector<tick>& ticks, bool writes);

/// After each event that harms the active the longest time without an acknowledged write, up to the next such
/// event or the end of the load. Nothing when none was acknowledged in all that time.
struct failover {
  std::int64_t at = 0;
  std::string after;
  std::optional<std::int64_t> took;
};
[[nodiscard]] std::vector<failover> failovers(const run_record& run);

/// The longest time for which two members are proven to have called themselves active at once: one said so
/// before and after the other did, and said nothing else in between.
struct role_overlap {
  std::int64_t length = 0;
  unsigned first = 0;
  unsigned second = 0;
  std::int64_t at = 0;
};
[[nodiscard]] role_overlap longest_overlap(const std::vector<role_sample>& samples);

} // namespace holdfast::chaos
