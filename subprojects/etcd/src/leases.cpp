#include "etcd/leases.hpp"

#include "etcd/deletion.hpp"
#include "etcd/limits.hpp"
#include "etcd/status.hpp"
#include "util/work_meter.hpp"

#include <utility>

namespace holdfast::etcd {

std::optional<lease_record> find_lease(const keyspace& keys, std::int64_t id) {
  const auto stored = keys.get(table::leases, encode_lease_id(id));
  return stored ? std::optional(decode_lease(stored->json)) : std::nullopt;
}

std::vector<std::string> keys_of_lease(const keyspace& keys, std::int64_t id) {
  const auto prefix = encode_lease_id(id);
  std::vector<std::string> out;
  keys.scan(table::lease_keys, prefix, [&](std::string_view key, const msg::object_ref&) {
    msg::work_meter::spend(key.size() / 16);
    if (key.starts_with(prefix))
      out.emplace_back(key.substr(prefix.size()));
    return key.starts_with(prefix);
  });
  return out;
}

std::int64_t grant_lease(keyspace& keys, std::int64_t id, std::int64_t ttl_s) {
  return grant_lease(keys, id, ttl_s, limits::leases);
}

std::int64_t grant_lease(keyspace& keys, std::int64_t id, std::int64_t ttl_s, std::uint64_t most) {
  if (ttl_s > limits::longest_ttl_s)
    throw status(errors::ttl_too_large);
  if (find_lease(keys, id))
    throw status(errors::lease_exists);
  if (keys.deletions_only)
    throw status(errors::disk_full);
  constexpr std::uint64_t guaranteed_leases = 1000;
  if (keys.head.live_bytes >= keys.room.leased && keys.head.leases >= guaranteed_leases)
    throw status(errors::no_space);
  if (keys.head.leases >= most)
    throw status(code::resource_exhausted, "there are 100,000 leases: revoke some, or let them expire");
  ttl_s = std::max(ttl_s, limits::shortest_ttl_s);
  keys.put(table::leases, encode_lease_id(id), encode_lease({.ttl_s = ttl_s}));
  ++keys.head.leases;
  return ttl_s;
}

void revoke_lease(keyspace& keys, std::int64_t id) {
  const auto lease = find_lease(keys, id);
  if (!lease)
    throw status(errors::lease_not_found);
  keys.erase(table::leases, encode_lease_id(id));
  --keys.head.leases;
  revision_writer writer(keys);
  // A large lease must be able to expire, whichever nodes have joined since it grew.
  if (lease->keys > limits::lease_keys || lease->name_bytes > limits::lease_key_names ||
      should_defer(keys, lease->keys, lease->name_bytes))
    return defer_deletion(keys, {writer.reserve(lease->keys), id});
  for (const auto& name : keys_of_lease(keys, id))
    writer.erase(name);
}

void lease_timers::start(std::int64_t id, std::int64_t ttl_s, time_point now) {
  const std::chrono::seconds ttl(ttl_s);
  const auto deadline =
      std::max(ttl < time_point::max() - now ? now + ttl : time_point::max(), deadline_of(id).value_or(now));
  // In this order, a failed allocation leaves a running lease its deadline.
  auto& known = deadlines_.try_emplace(id, deadline).first->second;
  queue_.emplace(deadline, id);
  if (known != deadline)
    queue_.erase({std::exchange(known, deadline), id});
}

void lease_timers::start_all(const keyspace& keys, time_point now) {
  *this = {};
  keys.scan(table::leases, {}, [&](std::string_view key, const msg::object_ref& record) {
    msg::work_meter::spend(30);
    start(decode_lease_id(key), decode_lease(record->json).ttl_s, now);
    return true;
  });
}

void lease_timers::follow(const keyspace& committed, time_point now) {
  for (const auto& [key, record] : committed.changes(table::leases)) {
    const auto id = decode_lease_id(key);
    if (!record || granted_.contains(id))
      forget(id);
    if (record && !deadlines_.contains(id))
      start(id, decode_lease(record->json).ttl_s, now);
  }
  granted_.clear();
}

std::optional<time_point> lease_timers::deadline_of(std::int64_t id) const {
  const auto found = deadlines_.find(id);
  return found == deadlines_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<std::int64_t> lease_timers::due(time_point now, std::size_t most) const {
  std::vector<std::int64_t> out;
  for (auto at = queue_.begin();
       at != queue_.end() && at->first <= now && *at <= last_selected_ && out.size() < most; ++at)
    out.push_back(at->second);
  return out;
}

std::vector<std::int64_t> lease_timers::select_due(time_point horizon, std::size_t most) {
  last_selected_ = {time_point::max(), 0};
  auto out = due(horizon, most);
  last_selected_ = {time_point::min(), 0};
  if (!out.empty())
    last_selected_ = {deadlines_.at(out.back()), out.back()};
  return out;
}

void lease_timers::forget(std::int64_t id) {
  if (const auto found = deadlines_.extract(id))
    queue_.erase({found.mapped(), id});
}

bool renewal_book::is_unsettled(std::int64_t id) const {
  return std::ranges::any_of(unsettled_, [id](const auto& batch) { return batch.contains(id); });
}

void renewal_book::end_batch() {
  if (!unsettled_.empty())
    unsettled_.pop_front();
}

bool renewal_book::note(std::int64_t id, time_point now) {
  if (is_unsettled(id))
    return false;
  renewed_[id] = now;
  return true;
}

void renewal_book::apply(lease_timers& timers, const keyspace& committed) {
  for (const auto& [id, at] : renewed_)
    if (const auto lease = find_lease(committed, id))
      timers.start(id, lease->ttl_s, at);
  renewed_.clear();
}

void renewal_book::begin_batch(lease_timers& timers, const keyspace& committed, time_point horizon) {
  constexpr std::size_t expiries_per_batch = 1024;
  apply(timers, committed);
  auto due = timers.select_due(horizon, expiries_per_batch);
  // The timers follow an earlier batch only after its commit, so a deadline may belong to a lease that it has replaced.
  if (std::ranges::any_of(due, [this](std::int64_t id) { return is_unsettled(id); }))
    due = timers.select_due(horizon, 0);
  unsettled_.emplace_back(due.begin(), due.end());
}

void renewal_book::note_proposal(const keyspace& batch, const keyspace& committed) {
  if (unsettled_.empty())
    unsettled_.emplace_back();
  for (const auto& [key, record] : batch.changes(table::leases))
    if (!record || !committed.get(table::leases, key))
      unsettled_.back().insert(decode_lease_id(key));
}

std::uint64_t lease_reserve::limit_for(const keyspace& keys, std::string_view user, std::int64_t id) {
  if (keys.head.leases < limits::leases) {
    granted_.clear();
    return limits::leases;
  }
  auto& own = granted_[std::string(user)];
  if (own.size() >= limits::reserved_leases_per_user)
    std::erase_if(own, [&keys](std::int64_t one) { return !find_lease(keys, one); });
  if (own.size() >= limits::reserved_leases_per_user)
    return limits::leases;
  own.insert(id);
  return limits::leases + limits::reserved_leases;
}

} // namespace holdfast::etcd
