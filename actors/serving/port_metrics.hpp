// The requests, errors and latencies of each port since the daemon started. They belong to no actor, because a listener
// refuses requests while its actor is down. Any thread.
#pragma once

#include "actors/runtime/latency_buckets.hpp"
#include "util/http_status.hpp"

#include <string_view>

namespace holdfast::serving {

struct request_latencies {
  runtime::latency_buckets read;
  runtime::latency_buckets write;
};

struct port_metrics {
  /// Counts a request on the member that its client is connected to, by the HTTP status of the response.
  void count(unsigned status) {
    requests.fetch_add(1, std::memory_order_relaxed);
    if (http_status::is_error(status))
      count_error(status);
  }
  void count_error(unsigned status) {
    const bool by_server =
        status >= http_status::internal_server_error && status != http_status::not_implemented;
    (by_server ? server_errors : client_errors).fetch_add(1, std::memory_order_relaxed);
  }

  std::string_view name;
  std::atomic<std::uint64_t> requests{0};
  std::atomic<std::uint64_t> client_errors{0};
  std::atomic<std::uint64_t> server_errors{0};
  // A request is in at most one of these. Only the API uses the last two, which holdfast_request_seconds tells apart.
  request_latencies direct{};
  request_latencies forwarded{};  ///< passed on to the active member
  request_latencies for_member{}; ///< received from another member, which counts it
};

inline port_metrics api_port_metrics{"api"};
inline port_metrics etcd_port_metrics{"etcd"};
inline port_metrics boot_port_metrics{"boot"};

} // namespace holdfast::serving
