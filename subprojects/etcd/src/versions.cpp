#include "etcd/versions.hpp"

#include "etcd/limits.hpp"
#include "etcd/status.hpp"
#include "store/space/policy.hpp"
#include "util/json_fields.hpp"
#include "util/work_meter.hpp"

#include <cassert>

namespace holdfast::etcd {

namespace {

thread_local const std::function<std::size_t()>* current_extension = nullptr;

void attach_key(keyspace& keys, std::int64_t id, std::string_view name) {
  const auto key = encode_lease_id(id);
  const auto stored = keys.get(table::leases, key);
  assert(stored);
  auto lease = decode_lease(stored->json);
  ++lease.keys;
  lease.name_bytes += name.size();
  if (!keys.allows_large && (lease.keys > limits::lease_keys || lease.name_bytes > limits::lease_key_names))
    throw status(code::resource_exhausted,
                 std::string("a lease holds at most 10,000 keys and 1 MiB of key names") + until_upgraded);
  keys.put(table::leases, key, encode_lease(lease));
  const bool is_lock = keys.origin.at_ms != 0 && !lock_name_of(name, id).empty();
  keys.put(table::lease_keys, key + std::string(name), is_lock ? json::encode(keys.origin) : std::string());
}

void detach_key(keyspace& keys, std::int64_t id, std::string_view name) {
  const auto key = encode_lease_id(id);
  if (const auto stored = keys.get(table::leases, key)) { // a revocation erases the lease first
    auto lease = decode_lease(stored->json);
    --lease.keys;
    lease.name_bytes -= name.size();
    keys.put(table::leases, key, encode_lease(lease));
  }
  keys.erase(table::lease_keys, key + std::string(name));
}

/// Only growth is refused, so that clients can still renew, shrink and delete their keys at the quota.
void require_space(const keyspace& keys, std::uint64_t removed, std::uint64_t added, bool leased) {
  const auto& head = keys.head;
  const bool keeps_alive = (leased || removed > 0) && added <= removed + 4 * limits::kib;
  constexpr std::size_t guaranteed_locks = 1000;
  if (leased && added <= 4 * limits::kib &&
      keys.view().count(table_prefixes[static_cast<std::size_t>(table::lease_keys)]) < guaranteed_locks)
    return;
  const auto limit = keeps_alive ? std::min(space::with_reserve(head.quota), keys.room.leased)
                                 : std::min(head.quota, keys.room.live);
  const bool keys_exceed = added > removed && head.live_bytes - removed + added > limit;
  const bool compaction_lags = added > 0 && head.bytes > 2 * head.quota + 16 * limits::mib;
  if (keys_exceed || compaction_lags)
    throw status(errors::no_space);
}

/// The current request has deleted the key, but its tombstone follows in a later entry.
bool awaits_tombstone(const keyspace& keys, std::string_view name, position newest, std::int64_t revision) {
  return std::ranges::any_of(keys.deferred, [&](const deferred_deletion& one) {
    msg::work_meter::spend(2);
    return newest < one.next && revision >= one.next.revision &&
           key_range{one.key, one.range_end}.contains(name);
  });
}

} // namespace

std::optional<key_version> version_at(const keyspace& keys, position from, std::int64_t revision) {
  while (from.revision != 0) {
    auto record = keys.get(table::history, encode_position(from));
    if (!record) // a deletion that has been compacted
      break;
    auto found = decode_version(from, std::move(record));
    if (from.revision <= revision)
      return found.is_deletion() ? std::nullopt : std::optional(std::move(found));
    from = found.previous;
  }
  return std::nullopt;
}

std::optional<key_version> current_version(const keyspace& keys, std::string_view name) {
  const auto entry = keys.get(table::keys, name);
  if (!entry || awaits_tombstone(keys, name, decode_position(entry->json), newest_revision))
    return std::nullopt;
  return version_at(keys, decode_position(entry->json), newest_revision);
}

std::int64_t collect_range(const keyspace& keys, key_range range, std::int64_t revision, std::size_t most,
                           std::vector<key_version>& out, bool counts_rest) {
  std::int64_t count = 0;
  const auto visit = [&](std::string_view name, const msg::object_ref& entry) {
    if (!range.contains(name) || (!counts_rest && out.size() >= most))
      return false;
    const auto newest = decode_position(entry->json);
    if (!keys.deferred.empty() && awaits_tombstone(keys, name, newest, revision))
      return true;
    if (newest.revision <= revision && (out.size() >= most || entry_is_deletion(entry->json))) {
      count += entry_is_deletion(entry->json) ? 0 : 1;
    } else if (auto found = version_at(keys, newest, revision)) {
      ++count;
      if (out.size() < most)
        out.push_back(std::move(*found));
    }
    return true;
  };
  if (!range.is_single())
    keys.scan(table::keys, range.key, visit);
  else if (const auto entry = keys.get(table::keys, range.key))
    visit(range.key, entry);
  return count;
}

void append_version(keyspace& keys, key_version next) {
  if (keys.deletions_only && !next.is_deletion())
    throw status(errors::disk_full);
  if (const auto entry = keys.get(table::keys, next.name))
    next.previous = decode_position(entry->json);
  else if (!keys.allows_large && next.name.size() > limits::short_key_name)
    throw status(code::invalid_argument, std::string("a key may have at most 1000 bytes") + until_upgraded);
  assert(next.previous < next.at);
  const auto before = version_at(keys, next.previous, newest_revision);
  const auto removed = before ? before->cost() : 0;
  const auto added = next.is_deletion() ? 0 : next.cost();
  auto& head = keys.head;
  require_space(keys, removed, added, next.lease != 0);
  head.bytes += next.cost();
  head.live_bytes += added - removed;
  head.keys += (next.is_deletion() ? 0U : 1U);
  head.keys -= (before ? 1U : 0U);
  if (const auto old_lease = before ? before->lease : 0; old_lease != next.lease) {
    if (old_lease != 0)
      detach_key(keys, old_lease, next.name);
    if (next.lease != 0)
      attach_key(keys, next.lease, next.name);
  }
  keys.put(table::history, encode_position(next.at), encode_version(next));
  keys.put(table::keys, next.name, encode_key_entry(next));
}

void revision_writer::put(std::string_view name, std::string_view value, std::int64_t lease,
                          const std::optional<key_version>& current) {
  if (!current && !keys_.deferred.empty()) { // its deferred tombstone could not follow this version
    if (const auto entry = keys_.get(table::keys, name); entry && !entry_is_deletion(entry->json))
      erase(name);
  }
  append({.create_revision = current ? current->create_revision : next_.revision,
          .version = current ? current->version + 1 : 1,
          .lease = lease,
          .name = name,
          .value = value});
}

void revision_writer::erase(std::string_view name) {
  append({.name = name});
}

position revision_writer::reserve(std::uint64_t count) {
  const auto first = next_;
  keys_.head.revision = next_.revision;
  next_.ordinal += static_cast<std::uint32_t>(count);
  return first;
}

void revision_writer::append(key_version next) {
  next.at = next_;
  next.mod_revision = next_.revision;
  append_version(keys_, std::move(next));
  keys_.head.revision = next_.revision;
  ++next_.ordinal;
}

response_extension::response_extension(const std::function<std::size_t()>& extend)
    : outer_(std::exchange(current_extension, &extend)) {}

response_extension::~response_extension() {
  current_extension = outer_;
}

void response_writer::copy(const key_version& from, pb::KeyValue& into, bool with_value) {
  constexpr std::size_t overhead = 64;
  const auto size = from.name.size() + (with_value ? from.value.size() : 0) + overhead;
  msg::work_meter::spend(20 + size / 16);
  bytes_ += size;
  if (bytes_ > most_ && !std::exchange(extended_, true) && current_extension != nullptr)
    most_ = std::max(most_, (*current_extension)());
  if (bytes_ > most_) {
    status error(code::resource_exhausted, "the response would exceed " +
                                               std::to_string(most_ / limits::mib) +
                                               " MiB: ask for fewer keys at a time");
    error.kind = error_kind::too_large;
    throw status(error);
  }
  into.set_key(from.name.data(), from.name.size());
  into.set_create_revision(from.create_revision);
  into.set_mod_revision(from.mod_revision);
  into.set_version(from.version);
  into.set_lease(from.lease);
  if (with_value && !from.value.empty())
    into.set_value(from.value.data(), from.value.size());
}

void response_writer::copy_later(const key_version& from, pb::KeyValue& into, bool with_value) {
  if (!with_value || from.value.size() < limits::kib)
    return copy(from, into, with_value);
  assert(from.record);
  bytes_ += from.value.size();
  copy(from, into, false);
  pending_.emplace_back(from, &into);
}

void response_writer::finish() {
  for (const auto& [from, into] : pending_) {
    msg::work_meter::spend(from.value.size() / 16);
    into->set_value(from.value.data(), from.value.size());
  }
  pending_.clear();
}

void set_header(const head_record& head, std::uint64_t member_id, pb::ResponseHeader& into) {
  into.set_cluster_id(head.cluster_id);
  into.set_member_id(member_id);
  into.set_revision(head.revision);
  into.set_raft_term(head.term);
}

} // namespace holdfast::etcd
