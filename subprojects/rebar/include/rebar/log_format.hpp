// Whether records of a newer log format may be written. Pure; any thread.
#pragma once

#include "store/cluster_records.hpp"
#include "store/object_view.hpp"

namespace holdfast::api {

/// Only a cluster can be at an earlier format than this release's.
[[nodiscard]] inline bool has_log_format(const msg::object_view& view, std::uint64_t format) {
  const auto stored = view.get(msg::cluster_prefix, msg::global_key);
  msg::global_record cluster;
  return !stored || !msg::parse_record(stored->json, cluster) || !cluster.consensus_enabled ||
         cluster.format >= format;
}

} // namespace holdfast::api
