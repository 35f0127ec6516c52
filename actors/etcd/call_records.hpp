// What traces and the audit trail record of a call: keys, and never values. Event loop only.
#pragma once

#include "actors/etcd/call_queue.hpp"

namespace holdfast::etcd {

/// Whether the request may change the keyspace.
[[nodiscard]] bool is_write(const pb::Request& request);
/// Notes a call that has ended for `holdfast trace`. `sent_on`: another member has answered it.
void trace_call(const serving::node_state& node, const queued_call& call, bool sent_on);

} // namespace holdfast::etcd
