#include "etcd/watch_index.hpp"

#include <cassert>

namespace holdfast::etcd {

void watch_index::add(watch_cursor& watch) {
  assert(!watch.place && watch.next > revision_);
  const auto prefix = watch.range().common_prefix();
  auto found = by_prefix_.find(prefix);
  if (found == by_prefix_.end()) {
    found = by_prefix_.try_emplace(std::string(prefix)).first;
    ++prefix_lengths_[prefix.size()];
  }
  watch.place = found->second.insert(found->second.end(), &watch);
}

void watch_index::remove(watch_cursor& watch) {
  if (!watch.place)
    return;
  const auto prefix = watch.range().common_prefix();
  const auto found = by_prefix_.find(prefix);
  found->second.erase(*std::exchange(watch.place, std::nullopt));
  if (!found->second.empty())
    return;
  by_prefix_.erase(found);
  if (--prefix_lengths_[prefix.size()] == 0)
    prefix_lengths_.erase(prefix.size());
}

void watch_index::release(watch_cursor& watch, std::int64_t from) {
  remove(watch);
  watch.next = std::max(watch.next, from);
  watch.fell_behind();
}

void watch_index::release_matching(std::string_view name, std::int64_t revision) {
  std::vector<watch_cursor*> matching;
  for (const auto& [length, count] : prefix_lengths_) {
    if (length > name.size())
      break;
    const auto found = by_prefix_.find(name.substr(0, length));
    if (found == by_prefix_.end())
      continue;
    for (auto* watch : found->second) {
      if (watch->next <= revision && watch->range().contains(name))
        matching.push_back(watch);
    }
  }
  for (auto* watch : matching)
    release(*watch, revision);
}

void watch_index::release_all() {
  while (!by_prefix_.empty())
    release(*by_prefix_.begin()->second.front(), revision_ + 1);
}

bool watch_index::advance(const keyspace& keys, std::size_t most) {
  constexpr std::uint32_t large_revision = 16'384; // events
  const auto& head = keys.head;
  if (head.cluster_id != cluster_id_ || revision_ + 1 < head.retained) {
    release_all(); // their owners find out what they have missed
    cluster_id_ = head.cluster_id;
    revision_ = head.revision;
  }
  auto reached = std::max(revision_, head.revision);
  if (!by_prefix_.empty()) {
    keys.scan(table::history, encode_position({revision_ + 1, 0}),
              [&](std::string_view key, const msg::object_ref& record) {
                const auto at = decode_position(key);
                if (at.revision > head.revision || (most == 0 && at.ordinal == 0)) {
                  reached = std::min(reached, at.revision - 1);
                  return false;
                }
                if (at.ordinal >= large_revision) { // the owners read it on a worker thread
                  release_all();
                  return false;
                }
                most -= most > 0 ? 1 : 0;
                release_matching(decode_version(at, record).name, at.revision);
                return !by_prefix_.empty();
              });
  }
  revision_ = reached;
  return revision_ >= head.revision;
}

} // namespace holdfast::etcd
