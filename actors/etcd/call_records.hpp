// What traces and the audit trail record of a call: keys, and never values. Event loop only.
#pragma once

#include "actors/etcd/writes/call_queue.hpp"

namespace holdfast::etcd {

/// Whether the request may change the keyspace.
[[nodiscard]] bool is_write(const pb::Request& request);
/// Notes a call that has ended for `holdfast trace`. `sent_on`: another member has answered it.
void trace_call(const serving::node_state& node, const queued_call& call, bool sent_on);
/// What a request with this response has changed. Any thread.
[[nodiscard]] std::vector<audit::change> audited_changes(const pb::Request& request,
                                                         const google::protobuf::Message& response);
/// With its changes if it is `committed`. Otherwise with its first key and an unknown outcome.
[[nodiscard]] audit::entry audit_entry_of(const queued_call& call, bool committed);

} // namespace holdfast::etcd
