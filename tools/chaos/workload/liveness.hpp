// The liveness phase. Short faults end before a stuck cluster is noticed, so here one majority is healed while all other faults
// stay. Each of its members must then serve every port, and `status` must be true. Loop thread only.
#pragma once

#include "tools/chaos/workload/etcd_clients.hpp"
#include "tools/chaos/workload/status_sampler.hpp"

namespace holdfast::chaos {

class liveness_phase {
public:
  /// The references must outlive it. `majority` has been healed, but its daemons need not be running.
  liveness_phase(cluster& over, etcd_clients& etcd, status_sampler& status, std::vector<member*> majority)
      : cluster_(over), etcd_(etcd), status_(status), majority_(std::move(majority)) {}

  /// Service must begin within `limit`, and then last.
  asio::awaitable<liveness_record> run(milliseconds limit);
  /// "1,3"
  [[nodiscard]] std::string majority_text() const;

private:
  // Each returns what failed, or nothing.
  asio::awaitable<std::string> probe_majority();
  asio::awaitable<std::string> probe_ports(member& one);
  asio::awaitable<std::string> check_status(milliseconds limit);

  cluster& cluster_;
  etcd_clients& etcd_;
  status_sampler& status_;
  std::vector<member*> majority_;
  std::vector<unsigned> cut_off_; ///< in the last round
  unsigned probes_ = 0;
};

} // namespace holdfast::chaos
