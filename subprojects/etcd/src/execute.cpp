#include "etcd/execute.hpp"

#include "etcd/deletion.hpp"
#include "etcd/import.hpp"
#include "etcd/kv.hpp"
#include "etcd/limits.hpp"
#include "etcd/status.hpp"

#include <cassert>

namespace holdfast::etcd {

namespace {

/// One overload for each kind of request.
class request_runner {
public:
  request_runner(keyspace& keys, const caller& from) : keys_(keys), from_(from) {}

  template <class Response, class Request>
  message_ptr respond(const Request& request) {
    auto response = std::make_unique<Response>();
    run(request, *response);
    set_header(keys_.head, from_.member_id, *response->mutable_header());
    hide_unfinished_revision(keys_);
    return response;
  }

private:
  [[nodiscard]] const lease_clock& clock() const {
    assert(from_.leases != nullptr);
    return *from_.leases;
  }

  void run(const pb::RangeRequest& request, pb::RangeResponse& out) { kv_request(keys_).range(request, out); }
  void run(const pb::PutRequest& request, pb::PutResponse& out) { kv_request(keys_).put(request, out); }
  void run(const pb::TxnRequest& request, pb::TxnResponse& out) { kv_request(keys_).txn(request, out); }
  void run(const pb::DeleteRangeRequest& request, pb::DeleteRangeResponse& out) {
    kv_request(keys_).delete_range(request, out);
  }

  void run(const pb::CompactionRequest& request, pb::EmptyResponse& /*out*/) {
    auto& head = keys_.head;
    if (request.revision() > head.revision)
      throw status(errors::future_revision);
    if (request.revision() < head.compacted || (request.revision() == head.compacted && head.compacted != 0))
      throw status(errors::compacted);
    head.compacted = request.revision();
  }

  void run(const pb::LeaseGrantRequest& request, pb::LeaseResponse& out) {
    auto id = request.id();
    while (id == 0 || (request.id() == 0 && find_lease(keys_, id)))
      id = static_cast<std::int64_t>(clock().random() >> 1U);
    out.set_id(id);
    const auto most =
        from_.reserve != nullptr ? from_.reserve->limit_for(keys_, from_.user, id) : limits::leases;
    out.set_ttl(grant_lease(keys_, id, request.ttl(), most));
    clock().timers.note_grant(id);
  }

  /// LeaseRevoke.
  void run(const pb::LeaseId& request, pb::EmptyResponse& /*out*/) { revoke_lease(keys_, request.id()); }

  /// LeaseKeepAlive. A TTL of 0 says that the lease is gone.
  void run(const pb::LeaseId& request, pb::LeaseResponse& out) {
    out.set_id(request.id());
    if (const auto lease = find_lease(keys_, request.id())) {
      clock().timers.start(request.id(), lease->ttl_s, clock().now);
      out.set_ttl(lease->ttl_s);
    }
  }

  void run(const pb::LeaseTimeToLiveRequest& request, pb::LeaseTimeToLiveResponse& out) {
    out.set_id(request.id());
    const auto lease = find_lease(keys_, request.id());
    if (!lease)
      return out.set_ttl(-1);
    const auto deadline = clock().timers.deadline_of(request.id());
    const auto left =
        deadline ? std::chrono::floor<std::chrono::seconds>(*deadline - clock().now).count() : lease->ttl_s;
    out.set_ttl(std::clamp<std::int64_t>(left, 0, lease->ttl_s));
    out.set_grantedttl(lease->ttl_s);
    if (!request.keys())
      return;
    for (auto& name : keys_of_lease(keys_, request.id()))
      out.add_keys(std::move(name));
  }

  void run(const pb::EmptyRequest& /*request*/, pb::LeaseLeasesResponse& out) {
    keys_.scan(table::leases, {}, [&out](std::string_view key, const msg::object_ref&) {
      out.add_leases()->set_id(decode_lease_id(key));
      return true;
    });
  }

  void run(const pb::ImportRequest& request, pb::EmptyResponse& /*out*/) { run_import_step(keys_, request); }

  void run(const pb::AnnounceRequest& request, pb::EmptyResponse& /*out*/) {
    if (announced_port(keys_, request.consensus_id()) != request.port())
      keys_.put(table::state, std::string(port_keys) + request.consensus_id(),
                std::to_string(request.port()));
  }

  keyspace& keys_;
  const caller& from_;
};

} // namespace

message_ptr execute(keyspace& keys, const pb::Request& request, const caller& from) {
  authorize(keys, request, from.who);
  if (!request.has_import_step() && !request.has_announce())
    require_no_import(keys.head);
  request_runner runner(keys, from);
  switch (request.kind_case()) {
  case pb::Request::kRange:
    return runner.respond<pb::RangeResponse>(request.range());
  case pb::Request::kPut:
    return runner.respond<pb::PutResponse>(request.put());
  case pb::Request::kDeleteRange:
    return runner.respond<pb::DeleteRangeResponse>(request.delete_range());
  case pb::Request::kTxn:
    return runner.respond<pb::TxnResponse>(request.txn());
  case pb::Request::kCompact:
    return runner.respond<pb::EmptyResponse>(request.compact());
  case pb::Request::kLeaseGrant:
    return runner.respond<pb::LeaseResponse>(request.lease_grant());
  case pb::Request::kLeaseRevoke:
    return runner.respond<pb::EmptyResponse>(request.lease_revoke());
  case pb::Request::kLeaseKeepAlive:
    return runner.respond<pb::LeaseResponse>(request.lease_keep_alive());
  case pb::Request::kLeaseTimeToLive:
    return runner.respond<pb::LeaseTimeToLiveResponse>(request.lease_time_to_live());
  case pb::Request::kLeaseLeases:
    return runner.respond<pb::LeaseLeasesResponse>(request.lease_leases());
  case pb::Request::kImportStep:
    return runner.respond<pb::EmptyResponse>(request.import_step());
  case pb::Request::kAnnounce:
    return runner.respond<pb::EmptyResponse>(request.announce());
  default:
    throw status(code::unimplemented, "the active member does not know this request: upgrade it");
  }
}

std::uint32_t announced_port(const keyspace& keys, std::string_view consensus_id) {
  const auto stored = keys.get(table::state, std::string(port_keys).append(consensus_id));
  return stored ? static_cast<std::uint32_t>(msg::number_of(*stored)) : 0;
}

} // namespace holdfast::etcd
