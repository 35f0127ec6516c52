// What Holdfast's own API says about the etcd keyspace: GET etcd, POST etcd/import, and metrics.
#pragma once

#include "actors/api/http/router.hpp"
#include "actors/api/system/metrics_writer.hpp"

namespace holdfast::api {

class etcd_listener;

/// `listener` is null if this node does not serve etcd.
void add_etcd_routes(router& into, const std::shared_ptr<etcd_listener>& listener);
void write_etcd_metrics(text_writer& out, const msg::object_view& view, const etcd_listener& listener);

} // namespace holdfast::api
