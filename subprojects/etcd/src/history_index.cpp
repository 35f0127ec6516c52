#include "etcd/history_index.hpp"

#include "util/work_meter.hpp"

namespace holdfast::etcd {

std::shared_ptr<const history_index::block> history_index::block_at(const keyspace& keys, position at) {
  constexpr std::size_t events_per_block = 1024;
  const std::pair wanted(keys.history(), at);
  block made{{keys.head.revision + 1, 0}};
  {
    const std::lock_guard held(mutex_);
    auto found = blocks_.upper_bound(wanted);
    if (found != blocks_.end() && found->first.first == wanted.first)
      made.end = std::min(made.end, found->first.second);
    if (found != blocks_.begin()) {
      auto& [first, before] = *std::prev(found);
      if (first.first == wanted.first && at < before.events->end) {
        before.idle_seconds = 0;
        return before.events;
      }
    }
  }
  keys.scan(table::history, encode_position(at),
            [&made](std::string_view key, const msg::object_ref& record) {
              const auto next = decode_position(key);
              if (made.by_name.size() == events_per_block)
                made.end = std::min(made.end, next);
              if (next < made.end)
                made.by_name.push_back({decode_version(next, record).name, next, record});
              return next < made.end;
            });
  std::ranges::sort(made.by_name, {}, &event::name);
  auto shared = std::make_shared<const block>(std::move(made));
  const std::lock_guard held(mutex_);
  blocks_.try_emplace(wanted, slot{shared});
  return shared;
}

void history_index::scan(const keyspace& keys, key_range range, position from, const visitor& visit) {
  std::vector<const event*> matching;
  while (from.revision <= keys.head.revision && visit(from, nullptr)) {
    const auto current = block_at(keys, from);
    matching.clear();
    for (auto at = std::ranges::lower_bound(current->by_name, range.key, {}, &event::name);
         at != current->by_name.end() && range.contains(at->name); ++at) {
      if (at->at >= from && at->at.revision <= keys.head.revision)
        matching.push_back(&*at);
    }
    msg::work_meter::spend(50 + 4 * matching.size());
    std::ranges::sort(matching, {}, &event::at);
    for (const auto* one : matching) {
      if (!visit(one->at, one->record))
        return;
    }
    from = current->end;
  }
}

void history_index::trim(const head_record& head) {
  constexpr unsigned kept_seconds = 5;
  const std::lock_guard held(mutex_);
  for (auto at = blocks_.begin(); at != blocks_.end();) {
    const bool unused = ++at->second.idle_seconds > kept_seconds || at->first.second.revision < head.retained;
    at = unused ? blocks_.erase(at) : std::next(at);
  }
}

} // namespace holdfast::etcd
