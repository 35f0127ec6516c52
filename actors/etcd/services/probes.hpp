// etcd's /health, /livez and /readyz, and gRPC's health service.
#pragma once

#include "actors/etcd/context.hpp"

namespace holdfast::etcd {

/// Throws status, whose text is the reason or the body.
runtime::task serve_probe(context& shared, rpc& call);

} // namespace holdfast::etcd
