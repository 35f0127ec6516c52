#include "etcd/validate.hpp"

#include "etcd/key_range.hpp"
#include "etcd/limits.hpp"
#include "etcd/status.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <set>

namespace holdfast::etcd {

namespace {

using branch = google::protobuf::RepeatedPtrField<pb::RequestOp>;

void require_key(const std::string& key) {
  if (key.empty())
    throw status(errors::empty_key);
}

void validate_range(const pb::RangeRequest& request) {
  require_key(request.key());
  if (!pb::RangeRequest::SortOrder_IsValid(request.sort_order()) ||
      !pb::RangeRequest::SortTarget_IsValid(request.sort_target()))
    throw status(errors::invalid_sort);
}

void validate_put(const pb::PutRequest& request) {
  validate_key_name(request.key());
  if (request.ignore_value() && !request.value().empty())
    throw status(errors::value_provided);
  if (request.ignore_lease() && request.lease() != 0)
    throw status(errors::lease_provided);
}

/// `allowed` is what the enclosing levels have left of limits::txn_operations.
void validate_txn(const pb::TxnRequest& request, int allowed, int depth, int& total) {
  const int widest = std::max({request.compare_size(), request.success_size(), request.failure_size()});
  total += request.compare_size() + request.success_size() + request.failure_size();
  if (widest > allowed || total > limits::txn_total)
    throw status(errors::too_many_operations);
  if (depth > limits::txn_depth)
    throw status(code::invalid_argument, "transactions may be nested at most 32 deep");
  for (const auto& compare : request.compare()) {
    require_key(compare.key());
    if (!pb::Compare::CompareResult_IsValid(compare.result()) ||
        !pb::Compare::CompareTarget_IsValid(compare.target()))
      throw status(code::invalid_argument, "a compare has an unknown result or target");
  }
  for (const auto* operations : {&request.success(), &request.failure()}) {
    for (const auto& one : *operations) {
      if (one.has_request_range())
        validate_range(one.request_range());
      else if (one.has_request_put())
        validate_put(one.request_put());
      else if (one.has_request_delete_range())
        require_key(one.request_delete_range().key());
      else if (one.has_request_txn())
        validate_txn(one.request_txn(), allowed - widest, depth + 1, total);
      else
        throw status(errors::key_not_found);
    }
  }
}

/// The keys that a branch may write.
struct write_set {
  std::set<std::string_view> puts;
  std::vector<key_range> deletions;

  void add_put(std::string_view key) {
    msg::work_meter::spend((deletions.size() + 10) * (1 + key.size() / 256));
    // etcd overlooks a range without an end here, and its clients may rely on that.
    const auto deletes = [key](const key_range& one) { return !one.is_unbounded() && one.contains(key); };
    if (!puts.insert(key).second || std::ranges::any_of(deletions, deletes))
      throw status(errors::duplicate_key);
  }
};

/// Refuses a branch that puts a key twice, or puts and deletes it. It checks in etcd's order, which lets a nested
/// transaction delete what an earlier one has put.
write_set check_writes(const branch& operations) {
  write_set out;
  for (const auto& one : operations) {
    if (one.has_request_delete_range())
      out.deletions.push_back(range_of(one.request_delete_range()));
  }
  for (const auto& one : operations) {
    if (!one.has_request_txn())
      continue;
    auto either = check_writes(one.request_txn().success());
    auto other = check_writes(one.request_txn().failure());
    either.puts.merge(other.puts);
    for (const auto key : either.puts)
      out.add_put(key);
    out.deletions.insert(out.deletions.end(), either.deletions.begin(), either.deletions.end());
    out.deletions.insert(out.deletions.end(), other.deletions.begin(), other.deletions.end());
  }
  for (const auto& one : operations) {
    if (one.has_request_put())
      out.add_put(one.request_put().key());
  }
  return out;
}

request_class classify_range(const pb::RangeRequest& request) {
  return request.serializable() ? request_class::serializable_read : request_class::linearizable_read;
}

/// The strictest class among its operations. Compares alone are linearizable.
request_class classify_txn(const pb::TxnRequest& request) {
  auto out = request.success().empty() && request.failure().empty() ? request_class::linearizable_read
                                                                    : request_class::serializable_read;
  for (const auto* operations : {&request.success(), &request.failure()}) {
    for (const auto& one : *operations)
      out = std::max(out, one.has_request_range() ? classify_range(one.request_range())
                          : one.has_request_txn() ? classify_txn(one.request_txn())
                                                  : request_class::sequenced);
  }
  return out;
}

} // namespace

void validate_key_name(std::string_view name) {
  if (name.empty())
    throw status(errors::empty_key);
  if (name.size() > limits::key_name)
    throw status(code::invalid_argument,
                 "a key has " + std::to_string(name.size()) + " bytes, and at most 32,768 are allowed");
}

void validate(const pb::Request& request) {
  if (request.has_range()) {
    validate_range(request.range());
  } else if (request.has_put()) {
    validate_put(request.put());
  } else if (request.has_delete_range()) {
    require_key(request.delete_range().key());
  } else if (request.has_txn()) {
    int total = 0;
    validate_txn(request.txn(), limits::txn_operations, 1, total);
    check_writes(request.txn().success());
    check_writes(request.txn().failure());
  }
  if (request.ByteSizeLong() > limits::request)
    throw status(errors::request_too_large);
}

request_class classify(const pb::Request& request) {
  if (request.has_range())
    return classify_range(request.range());
  if (request.has_txn())
    return classify_txn(request.txn());
  return request.has_lease_leases() ? request_class::linearizable_read : request_class::sequenced;
}

} // namespace holdfast::etcd
