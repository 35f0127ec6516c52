#include "etcd/count_cache.hpp"

#include "etcd/limits.hpp"

namespace holdfast::etcd {

std::optional<std::int64_t> count_cache::find(const keyspace& keys, key_range range, std::int64_t revision) {
  std::unique_lock held(mutex_);
  const auto found = by_range_.find({std::string(range.key), std::string(range.end)});
  if (found == by_range_.end())
    return std::nullopt;
  const auto known = found->second;
  held.unlock();
  const auto first = std::min(known.revision, revision);
  const auto last = std::max(known.revision, revision);
  if (known.history != keys.history() || first < keys.head.retained || last > keys.head.revision)
    return std::nullopt;
  std::int64_t growth = 0;
  auto events_left = known.count / 2; // with more, counting is cheaper
  keys.scan(table::history, encode_position({first + 1, 0}),
            [&](std::string_view key, const msg::object_ref& record) {
              const auto event = decode_version(decode_position(key), record);
              if (event.at.revision > last)
                return false;
              if (event.version <= 1 && range.contains(event.name))
                growth += event.is_deletion() ? -1 : 1;
              return --events_left > 0;
            });
  return events_left > 0 ? std::optional(known.count + (revision == last ? growth : -growth)) : std::nullopt;
}

void count_cache::remember(key_range range, const entry& counted) {
  constexpr std::int64_t least_count = 256;
  constexpr std::size_t most_entries = 2048;
  if (counted.count < least_count || range.key.size() + range.end.size() > limits::kib)
    return;
  const std::lock_guard held(mutex_);
  if (by_range_.size() >= most_entries)
    by_range_.clear();
  by_range_[{std::string(range.key), std::string(range.end)}] = counted;
}

std::int64_t count_cache::collect(const keyspace& keys, key_range range, std::int64_t revision,
                                  std::size_t most, std::vector<key_version>& out) {
  collect_range(keys, range, revision, most, out, false);
  if (out.size() < most)
    return std::ssize(out);
  auto count = find(keys, range, revision);
  if (!count)
    count = collect_range(keys, range, revision, 0, out);
  remember(range, {keys.history(), revision, *count});
  if (most > 1) // the last key only shows that there are more
    remember({std::string(out[most - 2].name) + '\0', range.end},
             {keys.history(), revision, *count - std::ssize(out) + 1});
  return *count;
}

} // namespace holdfast::etcd
