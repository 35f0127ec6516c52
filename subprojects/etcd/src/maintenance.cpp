#include "etcd/maintenance.hpp"

#include "etcd/deletion.hpp"
#include "etcd/import.hpp"
#include "etcd/limits.hpp"

namespace holdfast::etcd {

namespace {

using namespace std::chrono_literals;

constexpr auto import_timeout = 30s;
constexpr auto release_delay = 1s;

bool sweep_is_done(const head_record& head) {
  return head.swept.revision > head.retained || head.retained == 0;
}

/// History may use three quarters of the free space. The minimum keeps watches alive when the keys fill the quota.
bool history_is_too_large(const keyspace& keys) {
  const auto& head = keys.head;
  const auto room = head.quota - std::min(head.quota, head.live_bytes);
  return head.bytes - head.live_bytes > std::min(std::max(room / 4 * 3, head.quota / 16), keys.room.history);
}

void erase_version(keyspace& keys, position at) {
  const auto key = encode_position(at);
  auto record = keys.get(table::history, key);
  if (!record)
    return;
  const auto version = decode_version(at, std::move(record));
  keys.erase(table::history, key);
  keys.head.bytes -= version.cost();
  const auto entry = version.is_deletion() ? keys.get(table::keys, version.name) : nullptr;
  if (entry && decode_position(entry->json) == at)
    keys.erase(table::keys, version.name);
}

} // namespace

// The events at head.retained stay, because a watch may start there. A later sweep passes them again.
void sweep(keyspace& keys, std::size_t most) {
  auto& head = keys.head;
  if (sweep_is_done(head))
    return;
  std::vector<position> superseded;
  position next{head.retained + 1, 0};
  std::size_t scanned = 0;
  std::size_t name_bytes = 0; // of the index entries that it may erase
  keys.scan(table::history, encode_position(head.swept),
            [&](std::string_view key, const msg::object_ref& record) {
              const auto at = decode_position(key);
              if (at.revision > head.retained)
                return false;
              if (superseded.size() >= most || ++scanned > 4 * most || name_bytes >= limits::mib) {
                next = at;
                return false;
              }
              const auto version = decode_version(at, record);
              name_bytes += version.name.size();
              if (version.previous.revision != 0 && version.previous.revision < head.retained)
                superseded.push_back(version.previous);
              if (version.is_deletion() && at.revision < head.retained)
                superseded.push_back(at);
              return true;
            });
  for (const auto at : superseded)
    erase_version(keys, at);
  head.swept = next;
}

void maintenance::run(keyspace& keys, time_point now) {
  auto& head = keys.head;
  head.quota = options_.quota;
  if (continue_deletion(keys))
    return;
  watch_import(keys, now);
  if (head.importing != import_state::none)
    return;
  expire_leases(keys, now);
  hide_unfinished_revision(keys);
  compact(keys, now);
  release_history(head, now);
  if (!keys.batch_is_full())
    sweep(keys, head.bytes > head.quota || awaits_compaction(keys) ? 2048 : 256);
}

void maintenance::watch_import(keyspace& keys, time_point now) {
  auto& head = keys.head;
  if (head.importing == import_state::none) {
    if (import_progress_) // nobody could renew its leases
      timers.start_all(keys, now);
    return import_progress_.reset();
  }
  const auto size = static_cast<std::int64_t>(head.keys + head.leases);
  if (!import_progress_ || import_progress_->revision != size)
    import_progress_ = {now, size};
  if (now - import_progress_->at >= import_timeout)
    head.importing = import_state::discarding;
  if (head.importing == import_state::discarding)
    discard_import_part(keys);
}

void maintenance::expire_leases(keyspace& keys, time_point now) {
  for (const auto id : timers.due(now, 1024)) {
    if (keys.batch_is_full())
      break;
    if (find_lease(keys, id))
      revoke_lease(keys, id);
    else
      timers.forget(id);
  }
}

void maintenance::compact(keyspace& keys, time_point now) {
  auto& head = keys.head;
  const auto interval = std::max<std::chrono::seconds>(options_.history / 60, 1s);
  if (samples_.empty() || now - samples_.back().at >= interval)
    samples_.push_back({now, head.revision});
  while (samples_.size() > 1 && now - samples_[1].at >= options_.history)
    samples_.pop_front();
  const auto& oldest = samples_.front();
  if (now - oldest.at >= options_.history && oldest.revision > 1)
    head.compacted = std::max(head.compacted, std::min(oldest.revision, head.revision));
  if (head.retained != head.compacted || !sweep_is_done(head))
    return;
  // Halving the revisions frees little if only the newest are large.
  if (awaits_compaction(keys))
    head.compacted = head.revision;
  else if (history_is_too_large(keys))
    head.compacted += (head.revision - head.compacted + 1) / 2;
}

void maintenance::release_history(head_record& head, time_point now) {
  if (next_release_ && next_release_->revision <= head.retained)
    next_release_.reset();
  if (!next_release_ && head.retained < head.compacted)
    next_release_ = {now + release_delay, head.compacted};
  if (next_release_ && (now >= next_release_->at || head.bytes > head.quota))
    retain_from(head, std::min(next_release_->revision, head.compacted));
}

bool awaits_compaction(const keyspace& keys) {
  const auto& head = keys.head;
  return head.bytes - head.live_bytes > 2 * keys.room.history && head.importing == import_state::none &&
         (head.retained < head.revision || !sweep_is_done(head));
}

bool history_throttle::admits(const std::string& user, const head_record& before, const keyspace& keys) {
  const auto& head = keys.head;
  // Tombstones are smaller than what they let the sweep remove.
  if (head.bytes <= before.bytes || head.bytes - before.bytes + head.live_bytes <= before.live_bytes)
    return true;
  const auto added = head.bytes - before.bytes;
  const bool adds_much_history = added + before.live_bytes > head.live_bytes + 4 * limits::kib;
  const auto share = std::max<std::uint64_t>(keys.room.history / 16, 2 * limits::mib);
  auto& own = added_[user];
  if (adds_much_history || own + added > share || total_ + added > 4 * share)
    return false;
  own += added;
  total_ += added;
  return true;
}

quota_level quota_level_of(const head_record& head) {
  if (head.quota == 0 || head.live_bytes < head.quota / 5 * 4)
    return quota_level::fine;
  const auto margin = std::min<std::uint64_t>(limits::request, head.quota / 20);
  return head.live_bytes + margin >= head.quota ? quota_level::full : quota_level::low;
}

} // namespace holdfast::etcd
