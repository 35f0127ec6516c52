#include "actors/replay/log/node_meta.hpp"

#include <algorithm>
#include <cstdint>

namespace holdfast::replay {

namespace {

constexpr int founder_bit = 1;
constexpr int recovering_bit = 2;
constexpr int copied_bit = 4;

int bits_of(const wal::meta& meta) {
  return meta.host.empty() ? 0 : meta.host[0];
}

bool has(const wal::meta& meta, int bit) {
  return (bits_of(meta) & bit) != 0;
}

void put_number(std::string& out, std::uint64_t number) {
  for (unsigned i = 0; i < sizeof number; ++i)
    out.push_back(static_cast<char>(number >> (8U * i)));
}

std::uint64_t number_at(const std::string& from, std::size_t at) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < sizeof number; ++i)
    number |= std::uint64_t{static_cast<unsigned char>(from[at + i])} << (8U * i);
  return number;
}

std::string host_bytes(int bits, const wal::synced_hint& commit, raft::duration lease) {
  std::string out{static_cast<char>(bits)};
  put_number(out, commit.index.value);
  put_number(out, commit.term.value);
  if (lease > raft::duration{0})
    put_number(out, static_cast<std::uint64_t>(lease.count()));
  return out;
}

raft::duration lease_in(const wal::meta& meta) {
  constexpr std::size_t with_lease = 25;
  return raft::duration{meta.host.size() < with_lease ? 0
                                                      : static_cast<std::int64_t>(number_at(meta.host, 17))};
}

wal::synced_hint commit_in(const wal::meta& meta) {
  constexpr std::size_t with_commit = 17;
  if (meta.host.size() < with_commit)
    return {};
  return {{number_at(meta.host, 1)}, {number_at(meta.host, 9)}};
}

void set_copied(wal::meta& meta, bool copied) {
  const int bits = bits_of(meta) & ~copied_bit;
  if (meta.host.empty())
    meta.host = host_bytes(0, {}, {});
  meta.host[0] = static_cast<char>(copied ? bits | copied_bit : bits);
}

/// The bits for a node that is, or is not, recovering. A reason that was noted before stays.
int bits_with(const wal::meta& meta, bool recovering) {
  const int bits = bits_of(meta);
  if (!recovering)
    return bits & founder_bit;
  return (bits & (recovering_bit | copied_bit)) != 0 ? bits : bits | recovering_bit;
}

} // namespace

stored_identity read_identity(wal::file_system& fs, const std::string& raft_directory) {
  wal::meta_pair pair(fs, raft_directory);
  auto loaded = pair.load();
  if (!loaded)
    return {{}, loaded.failure().what};
  if (loaded->value)
    return {
        loaded->value->node_id, {}, has(*loaded->value, copied_bit) && !has(*loaded->value, recovering_bit)};
  if (loaded->damaged_copies > 0)
    return {{}, raft_directory + ": no copy of the metadata can be read"};
  return {};
}

std::string mark_copied(wal::file_system& fs, const std::string& raft_directory) {
  wal::meta_pair pair(fs, raft_directory);
  const auto loaded = pair.load();
  if (!loaded)
    return loaded.failure().what;
  if (!loaded->value)
    return raft_directory + ": there is no metadata to mark";
  auto changed = *loaded->value;
  set_copied(changed, true);
  const auto saved = pair.save(changed);
  return saved ? std::string() : saved.failure().what;
}

std::string rename_node(wal::file_system& fs, const std::string& raft_directory, const std::string& node_id,
                        const std::string& cluster_id) {
  if (!raft::parse_node_id(node_id) || !raft::parse_cluster_id(cluster_id))
    return "the new identity of the log is invalid: " + node_id + " in " + cluster_id;
  wal::meta_pair pair(fs, raft_directory);
  const auto loaded = pair.load();
  if (!loaded)
    return loaded.failure().what;
  if (!loaded->value)
    return raft_directory + ": there is no metadata to change";
  auto changed = *loaded->value;
  if (changed.node_id == node_id && changed.cluster_id == cluster_id)
    return {};
  changed.node_id = node_id;
  changed.cluster_id = cluster_id;
  changed.vote = {};
  changed.host = host_bytes(bits_of(changed) & ~founder_bit, commit_in(changed), lease_in(changed));
  const auto saved = pair.save(changed);
  return saved ? std::string() : saved.failure().what;
}

std::optional<disk_refusal> node_meta::load(const first_identity& first) {
  auto loaded = pair_.load();
  if (!loaded)
    return io_failed(loaded.failure());
  if (!loaded->value && loaded->damaged_copies > 0)
    return damaged(where_ + ": no copy of the node's metadata (term, vote, identity) can be read");
  suspect_ = loaded->suspect;
  fresh_ = !loaded->value;
  if (fresh_) {
    meta_ = {.cluster_id = to_string(first.cluster),
             .node_id = to_string(first.self),
             .term = {},
             .vote = {},
             .hint = {},
             .host = host_bytes(first.founder ? founder_bit : 0, {}, {})};
    return std::nullopt;
  }
  meta_ = *loaded->value;
  if (!raft::parse_node_id(meta_.node_id) || !raft::parse_cluster_id(meta_.cluster_id))
    return damaged(where_ + ": the metadata holds no valid identity");
  if (meta_.node_id != to_string(first.self))
    return damaged(where_ + " belongs to node " + meta_.node_id + ", the settings name node " +
                       to_string(first.self),
                   "never copy a base root or its settings between nodes; see holdfast ha repair-state");
  auto changed = meta_;
  if (first.copied || first.votes_again)
    set_copied(changed, first.copied);
  const auto saved = first.from_others ? forget_acknowledged() : save(std::move(changed));
  return saved ? std::nullopt : std::optional(io_failed(saved.failure()));
}

wal::status node_meta::forget_acknowledged() {
  auto changed = meta_;
  changed.hint = {};
  changed.host = host_bytes(recovering_bit, {}, lease_in(meta_));
  return save(std::move(changed));
}

wal::status node_meta::save_fresh() {
  auto saved = save(meta_);
  fresh_ = fresh_ && !saved;
  return saved;
}

wal::synced_hint node_meta::commit() const {
  return commit_in(meta_);
}

bool node_meta::founder() const {
  return has(meta_, founder_bit);
}

raft::hard_state node_meta::state(wal::log_term last) const {
  raft::hard_state out;
  // The log may know a newer term than the metadata, one of whose copies was lost. A vote counts only for its
  // own term.
  out.term = {std::max(meta_.term.value, last.value)};
  if (out.term.value == meta_.term.value && !meta_.vote.empty())
    out.vote = raft::parse_node_id(meta_.vote).value_or(raft::node_id{});
  out.lease = lease_in(meta_);
  out.recovering = has(meta_, recovering_bit) || has(meta_, copied_bit);
  return out;
}

wal::status node_meta::note_founded(const wal::synced_hint& synced) {
  auto changed = meta_;
  changed.term = {std::max<std::uint64_t>(1, meta_.term.value)};
  changed.hint = synced;
  return save(std::move(changed));
}

wal::status node_meta::begin_recovering() {
  auto changed = meta_;
  // The committed entry is forgotten: it may be among the lost ones.
  changed.host = host_bytes((bits_of(meta_) & founder_bit) | recovering_bit, {}, lease_in(meta_));
  return save(std::move(changed));
}

wal::status node_meta::forget_log() {
  auto changed = meta_;
  changed.hint = {};
  changed.host = host_bytes(bits_of(meta_) & ~founder_bit, {}, lease_in(meta_));
  return save(std::move(changed));
}

wal::status node_meta::note(const std::optional<raft::hard_state>& state,
                            const std::optional<wal::synced_hint>& lowered) {
  auto changed = meta_;
  if (state) {
    changed.term = {state->term.value};
    changed.vote = state->vote.is_nil() ? std::string{} : to_string(state->vote);
    changed.host = host_bytes(bits_with(meta_, state->recovering), commit_in(meta_), state->lease);
  }
  if (lowered)
    changed.hint = *lowered;
  return save(std::move(changed));
}

wal::status node_meta::note_synced(const wal::synced_hint& synced,
                                   const std::optional<wal::synced_hint>& commit) {
  auto changed = meta_;
  changed.hint = synced;
  if (commit)
    changed.host = host_bytes(bits_of(meta_), *commit, lease_in(meta_));
  return save(std::move(changed));
}

wal::status node_meta::save(wal::meta changed) {
  if (changed == meta_ && !fresh_) // a save costs a sync
    return {};
  auto saved = pair_.save(changed);
  if (saved)
    meta_ = std::move(changed);
  return saved;
}

} // namespace holdfast::replay
