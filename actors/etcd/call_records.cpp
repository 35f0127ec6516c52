#include "actors/etcd/call_records.hpp"

#include "etcd/timeline.hpp"
#include "etcd/validate.hpp"
#include "util/log_names.hpp"

#include <fmt/format.h>

namespace holdfast::etcd {

namespace {

std::string_view first_key_of(const pb::TxnRequest& txn) {
  if (!txn.compare().empty())
    return txn.compare(0).key();
  if (txn.success().empty())
    return {};
  const auto& first = txn.success(0);
  return first.has_request_put()     ? first.request_put().key()
         : first.has_request_range() ? first.request_range().key()
                                     : first.request_delete_range().key();
}

/// The name of the call and its first key.
std::pair<std::string_view, std::string_view> summary_of(const pb::Request& request) {
  switch (request.kind_case()) {
  case pb::Request::kRange:
    return {"etcd Range", request.range().key()};
  case pb::Request::kPut:
    return {"etcd Put", request.put().key()};
  case pb::Request::kDeleteRange:
    return {"etcd DeleteRange", request.delete_range().key()};
  case pb::Request::kTxn:
    return {"etcd Txn", first_key_of(request.txn())};
  case pb::Request::kCompact:
    return {"etcd Compact", ""};
  case pb::Request::kLeaseGrant:
    return {"etcd LeaseGrant", ""};
  case pb::Request::kLeaseRevoke:
    return {"etcd LeaseRevoke", ""};
  case pb::Request::kLeaseTimeToLive:
    return {"etcd LeaseTimeToLive", ""};
  case pb::Request::kLeaseLeases:
    return {"etcd LeaseLeases", ""};
  default:
    return {};
  }
}

audit::change deletion_of(const pb::DeleteRangeRequest& range) {
  if (range.range_end().empty())
    return {audit::category::writes, "delete", "etcd/" + range.key()};
  return {audit::category::writes, "delete-range", "etcd/" + range.key() + " to " + range.range_end()};
}

/// Only the branches that ran.
void add_txn_changes(std::vector<audit::change>& out, const pb::TxnRequest& txn,
                     const pb::TxnResponse& response) {
  const auto& ran = response.succeeded() ? txn.success() : txn.failure();
  for (int at = 0; at < std::min(ran.size(), response.responses_size()); ++at) {
    if (ran[at].has_request_put())
      out.push_back({audit::category::writes, "put", "etcd/" + ran[at].request_put().key()});
    else if (ran[at].has_request_txn())
      add_txn_changes(out, ran[at].request_txn(), response.responses(at).response_txn());
    else if (response.responses(at).response_delete_range().deleted() != 0)
      out.push_back(deletion_of(ran[at].request_delete_range()));
  }
}

} // namespace

bool is_write(const pb::Request& request) {
  return classify(request) == request_class::sequenced && !request.has_lease_time_to_live() &&
         !request.has_lease_keep_alive();
}

void call_traces::note(const queued_call& call, bool sent_on) {
  const auto [name, key] = summary_of(call.call.request());
  const auto index = call.result.index();
  // Without a log entry there are no steps, so the client's member alone reports it.
  if (name.empty() || !runtime::recording() || (index == 0 && call.forwarded))
    return;
  const auto began = call.client ? call.client->began : call.arrived;
  constexpr std::size_t shown_key_bytes = 128;
  calls_.push_back({{index, began.time_since_epoch().count(), call.planned_ns, api::steady_ns(), sent_on},
                    name,
                    std::string(key.substr(0, shown_key_bytes)),
                    call.user});
  if (!pending_.get())
    pending_.set(true);
}

void call_traces::count_read() {
  if (++reads_ == 1)
    pending_.set(true);
}

runtime::task call_traces::deliver(const serving::node_state& node, boost::asio::io_context& first_loop) {
  for (;;) {
    if (!pending_.get())
      co_await pending_.changed(pending_.version(), runtime::clock::time_point::max());
    co_await runtime::sleep_for(std::chrono::milliseconds(20));
    pending_.set(false);
    boost::asio::post(first_loop, [writes = node.writes, others = node.other_requests,
                                   calls = std::exchange(calls_, {}), reads = std::exchange(reads_, 0)] {
      writes->count_read(reads);
      for (const auto& one : calls)
        (one.times.index != 0 ? writes : others)->note(one.times, one.method, one.key, one.user);
    });
  }
}

std::vector<audit::change> audited_changes(const pb::Request& request,
                                           const google::protobuf::Message& response) {
  constexpr auto group = audit::category::writes;
  const auto lease = [](std::int64_t id) {
    return fmt::format("etcd-leases/{:016x}", id);
  }; // as etcdctl prints it
  std::vector<audit::change> out;
  if (request.has_put())
    out.push_back({group, "put", "etcd/" + request.put().key()});
  else if (request.has_delete_range())
    out.push_back(deletion_of(request.delete_range()));
  else if (request.has_txn())
    add_txn_changes(out, request.txn(), dynamic_cast<const pb::TxnResponse&>(response));
  else if (request.has_lease_grant())
    out.push_back({group, "create", lease(dynamic_cast<const pb::LeaseResponse&>(response).id())});
  else if (request.has_lease_revoke())
    out.push_back({group, "delete", lease(request.lease_revoke().id())});
  else if (request.has_compact())
    out.push_back({group, "delete", "etcd-history/" + std::to_string(request.compact().revision())});
  return out;
}

audit::entry audit_entry_of(const queued_call& call, bool committed, const msg::routing_view& routing) {
  const auto [name, key] = summary_of(call.call.request());
  audit::entry out{call.user, call.client_address(), std::string(name), call.audited};
  if (committed)
    out.result = audit::outcome::done;
  else
    out.changes.push_back({audit::category::writes, "write", key.empty() ? "" : "etcd/" + std::string(key)});
  out.index = call.result.index();
  out.via = member_of_entry(call, routing);
  return out;
}

std::string member_of_entry(const queued_call& call, const msg::routing_view& routing) {
  if (!call.forwarded)
    return msg::own_log_name();
  const auto is_entry = [&call](const msg::routed_member& one) {
    return stable_id(one.consensus_id) == call.call.member_id();
  };
  const auto found = std::ranges::find_if(routing.known, is_entry);
  return found == routing.known.end() ? "" : found->name;
}

} // namespace holdfast::etcd
