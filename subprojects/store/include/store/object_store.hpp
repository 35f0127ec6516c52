// The replicated state machine: applies decoded log entries in log order and hands out O(1) snapshots of the
// result. Pure: no clock, no I/O, no actor; the same entries give the same state, digest and snapshot bytes
// on every member (WAL-06, architecture §5).
//
// Threads: one owner calls everything that is not const. Snapshots may be read and dropped by any thread.
#pragma once

#include "store/apply_transaction.hpp"
#include "store/comparable_view.hpp"
#include "store/deferred_free.hpp"
#include "store/digest_history.hpp"
#include "store/digested_view.hpp"
#include "store/measured_view.hpp"
#include "store/object_view.hpp"
#include "store/store_state.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace holdfast::replay {

/// The immutable root of one moment, and the msg::object_view on it. Holding one delays no writer.
class state_snapshot final : public msg::object_view,
                             public msg::digested_view,
                             public msg::measured_view,
                             public msg::comparable_view {
public:
  state_snapshot(store_state state, std::shared_ptr<deferred_free> freed);
  ~state_snapshot() override;
  state_snapshot(const state_snapshot&) = delete;
  state_snapshot& operator=(const state_snapshot&) = delete;

  [[nodiscard]] msg::object_ref get(std::string_view prefix, std::string_view key) const override;
  void scan(std::string_view prefix, std::string_view from,
            const std::function<bool(std::string_view key, const msg::object_ref&)>& visit) const override;
  void scan_newer(std::string_view prefix, std::string_view from, msg::revision since,
                  const std::function<bool(std::string_view key, const msg::object_ref&)>& visit) const override;
  [[nodiscard]] std::size_t count(std::string_view prefix) const override;
  [[nodiscard]] std::string key_at(std::string_view prefix, std::size_t position) const override;
  [[nodiscard]] std::uint64_t sum(std::string_view prefix) const override;
  [[nodiscard]] msg::revision last_change(std::string_view prefix) const override;
  [[nodiscard]] std::uint64_t applied_index() const override;
  [[nodiscard]] std::uint64_t lineage() const override { return state_.lineage; }
  [[nodiscard]] std::uint64_t bytes_added() const override { return state_.bytes_added; }
  [[nodiscard]] msg::state_digest digest() const override { return state_.digest; }
  [[nodiscard]] msg::store_usage usage() const override;
  void scan_changes(const msg::object_view* before, std::string_view prefix,
                    const change_visitor& visit) const override;
  [[nodiscard]] std::vector<std::string> prefixes() const override;

  /// For the snapshot encoder.
  [[nodiscard]] const store_state& state() const { return state_; }

private:
  store_state state_;
  std::shared_ptr<deferred_free> freed_;
};
using snapshot_ptr = std::shared_ptr<const state_snapshot>;

/// Comparison of a state_hash entry with this member's own digest at that index.
enum class hash_verdict : std::uint8_t {
  equal,
  differs, ///< this member or the proposer is wrong: it must stop serving and say so
  unknown, ///< too long ago, or before the snapshot this member started from
};

/// The state of one moment, to which another thread applies one transaction while the store goes on serving that moment.
/// One thread at a time.
class store_copy {
public:
  /// As object_store::apply. Once.
  void apply(std::uint64_t index, msg::transaction tx);
  [[nodiscard]] apply_result& result() { return result_; }

private:
  friend class object_store;
  store_copy(store_state state, store_limits limits, std::shared_ptr<deferred_free> freed)
      : state_(std::move(state)), made_at_(state_.applied_index), limits_(limits), freed_(std::move(freed)) {}

  store_state state_;
  std::uint64_t made_at_; ///< log index
  store_limits limits_;
  std::shared_ptr<deferred_free> freed_;
  apply_result result_;
};

class object_store {
public:
  /// `began_to_wait` is called, on any thread, when reclaim() has something to do and had nothing before.
  explicit object_store(store_limits limits = {}, std::function<void()> began_to_wait = {});

  /// Applies one transaction. `index` must be above applied_index(), else std::logic_error (the host broke
  /// the log's order). Typically 1 µs for one put.
  apply_result apply(std::uint64_t index, msg::transaction tx);
  /// The same in three steps, of which the owner's two are O(1): copy(), store_copy::apply(), adopt(). Nothing may be applied or
  /// loaded in between; std::logic_error when the index shows that it was.
  [[nodiscard]] store_copy copy() const;
  void adopt(store_copy&& changed);

  /// Notes which node is active. False: the epoch is below the known one (the entry lost a race), and nothing
  /// changes.
  bool apply(std::uint64_t index, const msg::activation& act);
  /// Raises the format; false: this program cannot replay that format and the host must stop.
  bool apply(std::uint64_t index, const msg::version_gate& gate);
  /// Notes the cut; the host then writes base.<generation> from snapshot().
  void apply(std::uint64_t index, const msg::compact_mark& mark);
  /// Compares; never changes what is replicated but the index and the running hash.
  hash_verdict apply(std::uint64_t index, const msg::state_hash_mark& mark);
  /// An entry of the consensus core (no-op, membership): only the applied index moves.
  void skip(std::uint64_t index);

  [[nodiscard]] const store_state& state() const { return state_; }
  [[nodiscard]] std::uint64_t applied_index() const { return state_.applied_index; }
  [[nodiscard]] msg::state_digest digest() const { return state_.digest; }
  /// As it was right after that index; nothing when that is too long ago or was not applied here.
  [[nodiscard]] std::optional<msg::state_digest> digest_at(std::uint64_t index) const {
    return history_->at(index);
  }
  /// The mark to propose in a state_hash entry now.
  [[nodiscard]] msg::state_hash_mark hash_mark() const { return {state_.applied_index, state_.digest}; }

  /// O(1). The same pointer is given again while nothing was applied and somebody still holds it.
  [[nodiscard]] snapshot_ptr snapshot();
  /// The same, as readers in other rooms see it: with what show() put in place of a stored table.
  [[nodiscard]] msg::view_ptr view();
  /// From the next view on readers see `instead` under that prefix, until something changes there; nothing: they see
  /// what is stored. Neither the state nor its digest nor a snapshot is changed by it.
  void show(std::string_view prefix, std::optional<prefix_table> instead);

  /// Replaces the whole state (a snapshot from disk or from the leader, see snapshot_codec.hpp). What was
  /// there before is freed bit by bit: by later apply() calls, or by reclaim().
  void load(store_state state);

  /// Frees up to `nodes` map nodes that no snapshot needs any more (a node holds up to 16 objects); true:
  /// more is waiting. apply() frees some too, but perhaps no further write comes: so the host calls this
  /// until nothing waits. 64 nodes take well under 1 ms.
  bool reclaim(std::size_t nodes);

private:
  void advance(std::uint64_t index);
  void free_as_added();

  store_limits limits_;
  store_state state_;
  std::unique_ptr<digest_history> history_;
  std::shared_ptr<deferred_free> freed_;
  std::weak_ptr<const state_snapshot> last_;
  std::string shown_prefix_;
  std::optional<prefix_table> shown_;
  std::weak_ptr<const state_snapshot> last_view_; ///< the last one with `shown_` in it
  std::size_t nodes_before_ = 0;                  ///< pmap::live_nodes() after the last write
};

} // namespace holdfast::replay
