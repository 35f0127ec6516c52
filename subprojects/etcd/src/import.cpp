#include "etcd/import.hpp"

#include "etcd/leases.hpp"
#include "etcd/limits.hpp"
#include "etcd/status.hpp"
#include "etcd/timeline.hpp"
#include "etcd/validate.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::etcd {

namespace {

/// Leaves room for every later revision.
constexpr std::int64_t highest_imported_revision = std::int64_t{1} << 62U;

/// False until the maintenance has removed all history, whose positions would lie in the future.
bool lower_revision(head_record& head, std::int64_t random) {
  if (head.bytes != 0) {
    head.compacted = ++head.revision;
    retain_from(head, head.revision);
    return false;
  }
  // As if a new keyspace were restored. The new cluster ID ends all watches, and the revision is one that no client has seen.
  const store_marks marks{.line = head.line};
  ++head.line.restore;
  head.revision = 1;
  head.swept = {};
  take_over(head, marks, static_cast<std::uint64_t>(random), msg::wall_ms() * 1000);
  return true;
}

void begin_import(keyspace& keys, std::int64_t id, bool lower) {
  auto& head = keys.head;
  if (head.importing != import_state::none)
    throw status(code::failed_precondition,
                 "another import is running or being discarded; one that makes no progress is discarded "
                 "after 30 s: try again when holdfast etcd status no longer shows it");
  if (head.keys != 0 || head.leases != 0)
    throw status(
        code::failed_precondition,
        "the etcd keyspace has " + std::to_string(head.keys) + " keys and " + std::to_string(head.leases) +
            " leases, and an import needs an empty one: stop its clients, delete the keys and revoke "
            "the leases");
  if (lower && head.revision >= first_rounded_revision && !lower_revision(head, id))
    return;
  head.importing = import_state::running;
  head.import_id = id;
  head.import_start = head.revision + 1;
  head.compacted = head.revision; // a discard cuts keys off from their earlier versions
}

void add_imported_key(keyspace& keys, const pb::KeyValue& key) {
  validate_key_name(key.key());
  if (key.version() < 1 || key.create_revision() < 1 || key.mod_revision() < key.create_revision() ||
      key.mod_revision() > highest_imported_revision)
    throw status(code::invalid_argument, "a key has an impossible version or revision");
  if (key.lease() != 0 && !find_lease(keys, key.lease()))
    throw status(errors::lease_not_found);
  if (current_version(keys, key.key()))
    return;
  append_version(keys, {.at = {keys.head.import_start, static_cast<std::uint32_t>(keys.head.keys)},
                        .create_revision = key.create_revision(),
                        .mod_revision = key.mod_revision(),
                        .version = key.version(),
                        .lease = key.lease(),
                        .name = key.key(),
                        .value = key.value()});
  keys.head.import_revision = std::max(keys.head.import_revision, key.mod_revision());
}

void add_imported(keyspace& keys, const pb::ImportRequest& step) {
  for (const auto& lease : step.leases()) {
    if (lease.id() == 0)
      throw status(code::invalid_argument, "a lease has no ID");
    if (!find_lease(keys, lease.id()))
      grant_lease(keys, lease.id(), lease.ttl());
  }
  for (const auto& key : step.kvs())
    add_imported_key(keys, key);
}

// The extra revision keeps the copy out of watches, and lets a client of the source resume at its next revision.
void finish_import(head_record& head, std::int64_t source_revision) {
  if (source_revision < std::max<std::int64_t>(head.import_revision, 1) ||
      source_revision > highest_imported_revision)
    throw status(code::invalid_argument, "revision must be the source's, which no imported key exceeds");
  head.revision = std::max(source_revision, head.import_start) + 1;
  head.compacted = head.revision;
  retain_from(head, head.revision);
  head.importing = import_state::none;
  head.import_revision = 0;
}

} // namespace

void run_import_step(keyspace& keys, const pb::ImportRequest& step) {
  auto& head = keys.head;
  const auto what = step.step();
  if (step.id() <= 0 || what == pb::ImportRequest::UNSET || !pb::ImportRequest::Step_IsValid(what))
    throw status(code::invalid_argument, "a step needs a positive id, and BEGIN, ADD, FINISH or ABORT");
  const bool running = head.import_id == step.id() && head.importing == import_state::running;
  const bool finished = head.import_id == step.id() && head.importing == import_state::none;
  if (what == pb::ImportRequest::BEGIN) {
    if (!running && !finished)
      begin_import(keys, step.id(), step.revision() == begin_at_lower_revision);
  } else if (finished) {
    if (what != pb::ImportRequest::FINISH)
      throw status(code::failed_precondition, "this import has finished, and its keys are in use");
  } else if (what == pb::ImportRequest::ABORT) {
    if (running)
      head.importing = import_state::discarding;
  } else if (!running) {
    throw status(code::failed_precondition, "this import has been discarded: run it again");
  } else if (what == pb::ImportRequest::ADD) {
    add_imported(keys, step);
  } else {
    finish_import(head, step.revision());
  }
}

void discard_import_part(keyspace& keys) {
  constexpr std::size_t part_size = 500;
  auto& head = keys.head;
  std::vector<key_version> versions;
  std::size_t name_bytes = 0;
  keys.scan(table::history, encode_position({head.import_start, 0}),
            [&](std::string_view key, const msg::object_ref& record) {
              versions.push_back(decode_version(decode_position(key), record));
              name_bytes += versions.back().name.size();
              return versions.size() < part_size && name_bytes < limits::mib;
            });
  for (const auto& one : versions) {
    keys.erase(table::history, encode_position(one.at));
    keys.erase(table::keys, one.name);
    if (one.lease != 0)
      keys.erase(table::lease_keys, encode_lease_id(one.lease).append(one.name));
    --head.keys;
    head.bytes -= one.cost();
    head.live_bytes -= one.cost();
  }
  std::vector<std::string> leases;
  keys.scan(table::leases, {}, [&leases](std::string_view key, const msg::object_ref&) {
    leases.emplace_back(key);
    return leases.size() < part_size;
  });
  for (const auto& key : leases)
    keys.erase(table::leases, key);
  head.leases -= leases.size();
  if (head.keys == 0 && head.leases == 0) {
    head.importing = import_state::none;
    head.import_id = head.import_revision = 0;
  }
}

void require_no_import(const head_record& head) {
  if (head.importing != import_state::none)
    throw status(code::unavailable, "keys are being imported: try again when holdfast etcd import has ended");
}

} // namespace holdfast::etcd
