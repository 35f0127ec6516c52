#include "actors/etcd/call_records.hpp"

#include "actors/serving/write_book.hpp"
#include "etcd/validate.hpp"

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

} // namespace

bool is_write(const pb::Request& request) {
  return classify(request) == request_class::sequenced && !request.has_lease_time_to_live() &&
         !request.has_lease_keep_alive();
}

void trace_call(const serving::node_state& node, const queued_call& call, bool sent_on) {
  const auto [name, key] = summary_of(call.call.request());
  const auto index = call.result.index();
  // Without a log entry there are no steps, so the client's member alone reports it.
  if (name.empty() || !runtime::recording() || (index == 0 && call.forwarded))
    return;
  const auto began = call.client ? call.client->began : call.arrived;
  (index != 0 ? node.writes : node.other_requests)
      ->note({index, began.time_since_epoch().count(), call.planned_ns, api::steady_ns(), sent_on}, name, key,
             call.user);
}

} // namespace holdfast::etcd
