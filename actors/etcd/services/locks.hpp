// The Lock and Election services, as ordinary requests of their client.
//
// As in etcd's libraries, each candidate has the key NAME/LEASE, and the oldest such key holds the lock. So a lock of
// etcdctl excludes one of these. A waiter watches only the key before its own, so a release wakes one.
#pragma once

#include "actors/etcd/watch_service.hpp"

namespace holdfast::etcd {

/// Throws status.
runtime::task serve_lock_call(context& shared, watch_service& watches, rpc_ptr call);

} // namespace holdfast::etcd
