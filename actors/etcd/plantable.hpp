// Three decisions on which the guarantees rest. holdfastd-unsafe compiles them again with faults, which the checkers of
// holdfast-chaos must find.
#pragma once

#include "etcd/leases.hpp"
#include "etcd/validate.hpp"
#include "messages/read.hpp"

namespace holdfast::etcd {

[[nodiscard]] msg::consistency consistency_for(request_class read);
/// For a member that has just taken over.
void start_inherited_leases(lease_timers& timers, const keyspace& keys, time_point now);
/// The start revision of a watch that has asked for `wanted`.
[[nodiscard]] std::int64_t watch_start(std::int64_t wanted, const head_record& head);

} // namespace holdfast::etcd
