#include "etcd/deletion.hpp"

#include "etcd/limits.hpp"

#include <cassert>

namespace holdfast::etcd {

namespace {

/// The store accepts only small entries while a disk is full.
constexpr std::size_t entry_on_full_disk = 128 * limits::kib;

/// An upper bound. A name is in the history and in two indexes.
std::size_t deletion_bytes(std::size_t count, std::size_t name_bytes) {
  return 192 * count + 3 * name_bytes;
}

std::string intent_key(const deferred_deletion& of) {
  return std::string(deletion_keys) + encode_position(of.next);
}

std::optional<deferred_deletion> first_intent(const keyspace& keys) {
  std::optional<deferred_deletion> out;
  keys.scan(table::state, deletion_keys, [&out](std::string_view key, const msg::object_ref& record) {
    if (key.starts_with(deletion_keys))
      out = decode_deletion(decode_position(key.substr(deletion_keys.size())), record->json);
    return false;
  });
  return out;
}

/// Lists the names for one entry. If more remain, it moves `rest.key` to the first of them and returns true.
bool take_names(const keyspace& keys, deferred_deletion& rest, std::vector<std::string>& names) {
  const auto most_bytes = keys.deletions_only ? entry_on_full_disk : limits::mib;
  const bool by_lease = rest.lease != 0;
  const auto prefix = by_lease ? encode_lease_id(rest.lease) : std::string();
  std::size_t name_bytes = 0;
  bool more = false;
  keys.scan(by_lease ? table::lease_keys : table::keys, prefix + rest.key,
            [&](std::string_view name, const msg::object_ref& entry) {
              if (by_lease ? !name.starts_with(prefix) : !key_range{rest.key, rest.range_end}.contains(name))
                return false;
              if (!by_lease && (entry_is_deletion(entry->json) || decode_position(entry->json) >= rest.next))
                return true;
              name.remove_prefix(prefix.size());
              more = deletion_bytes(names.size(), name_bytes) >= most_bytes;
              if (more)
                rest.key = name;
              else
                name_bytes += names.emplace_back(name).size();
              return !more;
            });
  return more;
}

} // namespace

bool should_defer(const keyspace& keys, std::size_t count, std::size_t name_bytes) {
  constexpr std::size_t mutations_per_key = 4;
  const auto used = keys.save();
  return keys.allows_large && count > 0 &&
         (used.steps / mutations_per_key + count > direct_deletions ||
          used.bytes + deletion_bytes(count, name_bytes) >
              (keys.deletions_only ? entry_on_full_disk : 3 * limits::mib));
}

void defer_deletion(keyspace& keys, deferred_deletion rest) {
  for (auto* bound : {&rest.key, &rest.range_end}) // further bytes change no comparison with a name
    bound->resize(std::min(bound->size(), limits::key_name + 1));
  keys.put(table::state, intent_key(rest), encode_deletion(rest));
  keys.deferred.push_back(std::move(rest));
}

void hide_unfinished_revision(keyspace& keys) {
  if (!keys.deferred.empty())
    keys.head.revision = keys.deferred.front().next.revision - 1;
}

bool is_deleting(const keyspace& keys) {
  return first_intent(keys).has_value();
}

bool continue_deletion(keyspace& keys) {
  auto rest = first_intent(keys);
  if (!rest)
    return false;
  const auto revision = rest->next.revision;
  assert(revision == keys.head.revision + 1);
  std::vector<std::string> names;
  const bool more = take_names(keys, *rest, names);
  keys.erase(table::state, intent_key(*rest));
  for (const auto& name : names) {
    append_version(keys, {.at = rest->next, .mod_revision = revision, .name = name});
    ++rest->next.ordinal;
  }
  if (more)
    keys.put(table::state, intent_key(*rest), encode_deletion(*rest));
  else if (!is_deleting(keys))
    keys.head.revision = revision;
  return true;
}

} // namespace holdfast::etcd
