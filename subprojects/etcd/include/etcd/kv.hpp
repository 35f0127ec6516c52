// Range, Put, DeleteRange and Txn of one request, which has passed validate(). Its changes form one revision.
// Errors are thrown as status; the caller undoes the changes.
#pragma once

#include "etcd/count_cache.hpp"

#include <unordered_set>

namespace holdfast::etcd {

struct range_result {
  std::vector<key_version> found;
  std::int64_t count = 0;
  bool more = false;
};
/// Copies no value. `counts` must be null if `keys` has changes.
[[nodiscard]] range_result select_range(const keyspace& keys, const pb::RangeRequest& request,
                                        count_cache* counts = nullptr);

class kv_request {
public:
  explicit kv_request(keyspace& keys) : keys_(keys), writer_(keys) {}

  /// These set only the revision in the response's header.
  void range(const pb::RangeRequest& request, pb::RangeResponse& response);
  void put(const pb::PutRequest& request, pb::PutResponse& response);
  void delete_range(const pb::DeleteRangeRequest& request, pb::DeleteRangeResponse& response);
  void txn(const pb::TxnRequest& request, pb::TxnResponse& response);

private:
  using operation_list = google::protobuf::RepeatedPtrField<pb::RequestOp>;

  [[nodiscard]] bool holds(const pb::Compare& compare) const;
  /// Evaluates the compares of all levels, and lists the operations that they select.
  void choose_branches(const pb::TxnRequest& request, std::vector<const pb::RequestOp*>& selected);
  [[nodiscard]] const operation_list& branch_of(const pb::TxnRequest& request) const;
  void run_branch(const pb::TxnRequest& request, pb::TxnResponse& response);
  void require_lease(std::int64_t id) const;
  /// Ends an operation. Those of a transaction get their values at its end, when the whole size is known.
  void finish(pb::ResponseHeader& header);

  keyspace& keys_;
  revision_writer writer_;
  response_writer output_;
  std::unordered_set<const pb::TxnRequest*> succeeded_;
  bool in_txn_ = false;
};

} // namespace holdfast::etcd
