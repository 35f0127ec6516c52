// Checks one run of a service once a second.
#pragma once

#include "tools/runner/service_context.hpp"

namespace holdfast::cli {

struct check_results {
  boot_time passed_at{0}; ///< when the last successful check began
  unsigned failures = 0;  ///< in a row; before the first success, only those after start_timeout count
  std::string error;
};

class service_check {
public:
  service_check(const service_context& service, pid_t fence);
  /// A service without a check always passes.
  [[nodiscard]] check_results results() const;

private:
  synchronized_value<check_results> results_;
  std::jthread thread_;
};

} // namespace holdfast::cli
