#include "etcd/kv.hpp"

#include "etcd/deletion.hpp"
#include "etcd/status.hpp"
#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::etcd {

namespace {

constexpr auto all_versions = std::numeric_limits<std::size_t>::max();

bool passes_filters(const pb::RangeRequest& request, const key_version& one) {
  const auto within = [](std::int64_t value, std::int64_t least, std::int64_t most) {
    return (least == 0 || value >= least) && (most == 0 || value <= most);
  };
  return within(one.mod_revision, request.min_mod_revision(), request.max_mod_revision()) &&
         within(one.create_revision, request.min_create_revision(), request.max_create_revision());
}

bool sorts_before(pb::RangeRequest::SortTarget target, const key_version& one, const key_version& other) {
  msg::work_meter::spend(2);
  switch (target) {
  case pb::RangeRequest::VERSION:
    return one.version < other.version;
  case pb::RangeRequest::CREATE:
    return one.create_revision < other.create_revision;
  case pb::RangeRequest::MOD:
    return one.mod_revision < other.mod_revision;
  case pb::RangeRequest::VALUE:
    msg::work_meter::spend(std::min(one.value.size(), other.value.size()) / 256);
    return one.value < other.value;
  default:
    return one.name < other.name;
  }
}

/// How many keys are sorted and filtered. As in etcd, a sort target without an order sorts only the first ones.
std::size_t candidates_of(const pb::RangeRequest& request) {
  if (request.count_only())
    return 0;
  const bool filtered = request.min_mod_revision() != 0 || request.max_mod_revision() != 0 ||
                        request.min_create_revision() != 0 || request.max_create_revision() != 0;
  const bool reordered =
      request.sort_order() == pb::RangeRequest::DESCEND ||
      (request.sort_order() == pb::RangeRequest::ASCEND && request.sort_target() != pb::RangeRequest::KEY);
  return request.limit() <= 0 || filtered || reordered ? all_versions
                                                       : static_cast<std::size_t>(request.limit()) + 1;
}

std::strong_ordering compare_target(const pb::Compare& compare, const key_version& one) {
  switch (compare.target()) {
  case pb::Compare::VERSION:
    return one.version <=> compare.version();
  case pb::Compare::CREATE:
    return one.create_revision <=> compare.create_revision();
  case pb::Compare::MOD:
    return one.mod_revision <=> compare.mod_revision();
  case pb::Compare::LEASE:
    return one.lease <=> compare.lease();
  default:
    msg::work_meter::spend(compare.value().size() / 256);
    return one.value <=> std::string_view(compare.value());
  }
}

bool satisfies(const pb::Compare& compare, const key_version& one) {
  const auto order = compare_target(compare, one);
  switch (compare.result()) {
  case pb::Compare::GREATER:
    return std::is_gt(order);
  case pb::Compare::LESS:
    return std::is_lt(order);
  case pb::Compare::NOT_EQUAL:
    return std::is_neq(order);
  default:
    return std::is_eq(order);
  }
}

void require_revision(const keyspace& keys, std::int64_t revision) {
  if (revision > keys.head.revision)
    throw status(errors::future_revision);
  if (revision > 0 && revision < keys.head.compacted)
    throw status(errors::compacted);
}

} // namespace

void kv_request::require_lease(std::int64_t id) const {
  if (id != 0 && !keys_.get(table::leases, encode_lease_id(id)))
    throw status(errors::lease_not_found);
}

void kv_request::finish(pb::ResponseHeader& header) {
  header.set_revision(keys_.head.revision);
  if (!in_txn_)
    output_.finish();
}

range_result select_range(const keyspace& keys, const pb::RangeRequest& request, count_cache* counts) {
  require_revision(keys, request.revision());
  range_result out;
  auto& found = out.found;
  const auto revision = request.revision() > 0 ? request.revision() : keys.head.revision;
  out.count = counts != nullptr
                  ? counts->collect(keys, range_of(request), revision, candidates_of(request), found)
                  : collect_range(keys, range_of(request), revision, candidates_of(request), found);
  std::erase_if(found, [&request](const key_version& one) { return !passes_filters(request, one); });
  const bool descends = request.sort_order() == pb::RangeRequest::DESCEND;
  if (descends || request.sort_target() != pb::RangeRequest::KEY) {
    std::stable_sort(found.begin(), found.end(), [&](const key_version& one, const key_version& other) {
      return sorts_before(request.sort_target(), descends ? other : one, descends ? one : other);
    });
  }
  if (request.limit() > 0 && std::ssize(found) > request.limit()) {
    found.resize(static_cast<std::size_t>(request.limit()));
    out.more = true;
  }
  return out;
}

void kv_request::range(const pb::RangeRequest& request, pb::RangeResponse& response) {
  const auto result = select_range(keys_, request);
  response.set_count(result.count);
  response.set_more(result.more);
  for (const auto& one : result.found)
    output_.copy_later(one, *response.add_kvs(), !request.keys_only());
  finish(*response.mutable_header());
}

void kv_request::put(const pb::PutRequest& request, pb::PutResponse& response) {
  require_lease(request.lease());
  const auto current = current_version(keys_, request.key());
  if (!current && (request.ignore_value() || request.ignore_lease()))
    throw status(errors::key_not_found);
  if (current && request.prev_kv())
    output_.copy_later(*current, *response.mutable_prev_kv());
  writer_.put(request.key(), request.ignore_value() ? current->value : std::string_view(request.value()),
              request.ignore_lease() ? current->lease : request.lease(), current);
  finish(*response.mutable_header());
}

void kv_request::delete_range(const pb::DeleteRangeRequest& request, pb::DeleteRangeResponse& response) {
  std::vector<key_version> found;
  const auto most = keys_.allows_large && !request.prev_kv() ? direct_deletions : all_versions;
  response.set_deleted(collect_range(keys_, range_of(request), keys_.head.revision, most, found));
  std::size_t name_bytes = 0;
  for (const auto& one : found) {
    name_bytes += one.name.size();
    if (request.prev_kv())
      output_.copy_later(one, *response.add_prev_kvs());
  }
  if (const auto count = static_cast<std::size_t>(response.deleted());
      should_defer(keys_, count, name_bytes)) {
    defer_deletion(keys_, {writer_.reserve(count), 0, request.key(), request.range_end()});
  } else {
    for (const auto& one : found)
      writer_.erase(one.name);
  }
  finish(*response.mutable_header());
}

bool kv_request::holds(const pb::Compare& compare) const {
  std::vector<key_version> found;
  if (collect_range(keys_, range_of(compare), keys_.head.revision, all_versions, found) == 0)
    return compare.target() != pb::Compare::VALUE && satisfies(compare, {});
  return std::ranges::all_of(found, [&compare](const key_version& one) { return satisfies(compare, one); });
}

const kv_request::operation_list& kv_request::branch_of(const pb::TxnRequest& request) const {
  return succeeded_.contains(&request) ? request.success() : request.failure();
}

void kv_request::choose_branches(const pb::TxnRequest& request, std::vector<const pb::RequestOp*>& selected) {
  if (std::all_of(request.compare().begin(), request.compare().end(),
                  [this](const pb::Compare& one) { return holds(one); }))
    succeeded_.insert(&request);
  for (const auto& operation : branch_of(request)) {
    if (operation.has_request_txn())
      choose_branches(operation.request_txn(), selected);
    else
      selected.push_back(&operation);
  }
}

void kv_request::run_branch(const pb::TxnRequest& request, pb::TxnResponse& response) {
  response.mutable_header();
  response.set_succeeded(succeeded_.contains(&request));
  for (const auto& operation : branch_of(request)) {
    auto& result = *response.add_responses();
    if (operation.has_request_range())
      range(operation.request_range(), *result.mutable_response_range());
    else if (operation.has_request_put())
      put(operation.request_put(), *result.mutable_response_put());
    else if (operation.has_request_delete_range())
      delete_range(operation.request_delete_range(), *result.mutable_response_delete_range());
    else
      run_branch(operation.request_txn(), *result.mutable_response_txn());
  }
}

// Compares and checks see the state before the transaction. Their order decides which error a client gets.
void kv_request::txn(const pb::TxnRequest& request, pb::TxnResponse& response) {
  std::vector<const pb::RequestOp*> selected;
  choose_branches(request, selected);
  for (const auto* operation : selected) {
    const auto& wanted = operation->request_put();
    if ((wanted.ignore_value() || wanted.ignore_lease()) && !current_version(keys_, wanted.key()))
      throw status(errors::key_not_found);
    require_lease(wanted.lease());
  }
  for (const auto* operation : selected)
    require_revision(keys_, operation->request_range().revision());
  in_txn_ = true;
  run_branch(request, response);
  in_txn_ = false;
  finish(*response.mutable_header());
}

} // namespace holdfast::etcd
