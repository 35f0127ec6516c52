#include "tools/chaos/workload/etcd_requests.hpp"

#include <algorithm>

namespace holdfast::chaos {

etcd_requests::etcd_requests(unsigned keys, std::uint64_t seed) : dice_(seed) {
  for (unsigned key = 0; key < keys; ++key)
    names_.push_back(etcd_registers + std::to_string(key));
}

etcd_operation etcd_requests::draw() {
  etcd_operation op;
  const auto percent = below(100);
  if (percent < 35) {
    op.request = get();
    op.serializable = percent < 4;
    if (percent >= 31)
      op.past_revision = std::max<std::int64_t>(0, newest_revision_ - static_cast<std::int64_t>(below(30)));
  } else if (percent < 59) {
    op.request = write(any_key(), percent < 42);
  } else if (percent < 60) {
    op.request = write(etcd_registers, true);
    op.request.prefix = true;
  } else if (percent < 78) { // compare-and-swap
    const auto& key = any_key();
    op.request.verb = etcd_verb::txn;
    op.request.compares.push_back(compare(key));
    op.request.success.push_back(put(key));
    op.request.failure.push_back({.key = key});
  } else {
    op.request = transaction(names_, 2);
  }
  return op;
}

etcd_request etcd_requests::put(std::string key, std::int64_t lease) {
  return {
      .verb = etcd_verb::put, .key = std::move(key), .value = std::to_string(next_value_++), .lease = lease};
}

void etcd_requests::learn(const etcd_operation& done) {
  newest_revision_ = std::max(newest_revision_, done.call.revision);
  for (const auto& result : done.results) {
    for (const auto& key : result.keys) {
      if (key.lease == 0 && key.modified > seen_[key.name].modified)
        seen_[key.name] = key;
    }
  }
}

etcd_request etcd_requests::get() {
  if (below(2) == 0)
    return {.key = any_key()};
  return {.key = etcd_root, .prefix = true};
}

etcd_request etcd_requests::write(std::string key, bool removes) {
  auto out = removes ? etcd_request{.verb = etcd_verb::remove, .key = std::move(key)} : put(std::move(key));
  out.previous = below(2) == 0;
  return out;
}

etcd_compare etcd_requests::compare(const std::string& key) {
  etcd_compare out;
  out.field = static_cast<etcd_field>(below(4));
  if (out.field == etcd_field::value || below(5) != 0) // otherwise it compares with an absent key
    out.operand = seen_[key];
  out.operand.name = key;
  out.greater = below(4) == 0;
  return out;
}

etcd_request etcd_requests::transaction(const std::vector<std::string>& writable, unsigned depth) {
  etcd_request out;
  out.verb = etcd_verb::txn;
  for (auto left = below(3); left > 0; --left)
    out.compares.push_back(compare(any_key()));
  out.success = branch(writable, depth);
  out.failure = branch(writable, depth);
  return out;
}

/// etcd refuses a transaction that could write a key twice.
std::vector<etcd_request> etcd_requests::branch(std::vector<std::string> writable, unsigned depth) {
  std::vector<etcd_request> out;
  for (auto left = below(4); left > 0; --left) {
    if (writable.empty() || below(3) == 0) {
      out.push_back(get());
      continue;
    }
    std::swap(writable[below(writable.size())], writable.back());
    out.push_back(write(writable.back(), below(5) == 0));
    writable.pop_back();
  }
  if (depth > 0 && below(3) == 0)
    out.push_back(transaction(writable, depth - 1));
  if (below(3) == 0)
    out.push_back(get());
  return out;
}

} // namespace holdfast::chaos
