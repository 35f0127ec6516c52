// Prometheus text format 0.0.4 of what a node knows of itself. Any thread.
#pragma once

#include "actors/api/access/auth.hpp"
#include "actors/api/system/node_metrics.hpp"
#include "messages/actors.hpp"
#include "messages/console.hpp"
#include "messages/files.hpp"
#include "messages/node_status.hpp"
#include "messages/standby.hpp"
#include "messages/vip.hpp"
#include "net/http/http_server.hpp"
#include "store/measured_view.hpp"
#include "store/object_view.hpp"
#include "store/trust_status.hpp"

#include <optional>
#include <string>
#include <vector>

namespace holdfast::api {

struct metrics_input {
  msg::node_status node;
  std::optional<msg::consensus_status> status;
  std::vector<msg::actor_row> actors;
  std::optional<msg::vip_status> vip;     ///< written when there is an address to guard
  std::optional<msg::trust_status> trust; ///< written in a cluster, as the next one
  msg::standby_status_ptr
      standby; ///< null: the room does not answer; written in a pair, or when somebody has the log
  msg::member_trust_status member_trust;
  std::int64_t api_certificate_ends_s = 0; ///< since the Unix epoch; 0: not known
  msg::files_status_ptr files;             ///< null: the room of files does not answer
  std::vector<msg::standing_finding> findings;
  net::http_server_stats http;
  fast_figures fast;
  api_auth::counters auth;
  const msg::object_view* view = nullptr;
  std::uint64_t resident_bytes = 0;
  node_figures figures;
};

[[nodiscard]] std::string metrics_text(const metrics_input& input);

/// Resident memory of this process from /proc/self/statm; 0 when it cannot be read. A few microseconds.
[[nodiscard]] std::uint64_t resident_bytes();

} // namespace holdfast::api
