// What traces and the audit trail record of a call: keys, and never values. Event loop only.
#pragma once

#include "actors/etcd/writes/call_queue.hpp"
#include "actors/serving/write_book.hpp"

namespace holdfast::etcd {

/// Whether the request may change the keyspace.
[[nodiscard]] bool is_write(const pb::Request& request);

/// Collects the calls of one loop for `holdfast trace`, whose books belong to the first request loop.
class call_traces {
public:
  /// The call has ended. `sent_on`: another member has answered it.
  void note(const queued_call& call, bool sent_on);
  void count_read();
  /// Runs as long as the actor.
  runtime::task deliver(const serving::node_state& node, boost::asio::io_context& first_loop);

private:
  struct trace {
    api::write_times times;
    std::string_view method; ///< a literal
    std::string key;
    std::string user;
  };
  std::vector<trace> calls_;
  std::uint64_t reads_ = 0;
  runtime::watched_value<bool> pending_;
};

/// What a request with this response has changed. Any thread.
[[nodiscard]] std::vector<audit::change> audited_changes(const pb::Request& request,
                                                         const google::protobuf::Message& response);
/// With its changes if it is `committed`. Otherwise with its first key and an unknown outcome.
[[nodiscard]] audit::entry audit_entry_of(const queued_call& call, bool committed,
                                          const msg::routing_view& routing);
/// The name of the member that the client called; empty if it is not known.
[[nodiscard]] std::string member_of_entry(const queued_call& call, const msg::routing_view& routing);

} // namespace holdfast::etcd
