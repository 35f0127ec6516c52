// What Holdfast's own API says about the etcd keyspace: GET etcd, POST etcd/import, and metrics.
#pragma once

#include "actors/api/system/system_services.hpp"
#include "messages/etcd.hpp"

namespace holdfast::api {

/// How the API reaches the actor `etcd`.
struct etcd_link {
  runtime::asker& ask;
  msg::etcd_actor actor; ///< outlives restarts
  std::uint16_t port;    ///< 0: there is only the cleartext port
};

/// Adds the routes and the metrics. `link` is empty if this node does not serve etcd.
void add_etcd_routes(router& into, system_services& with, const std::optional<etcd_link>& link);

} // namespace holdfast::api
