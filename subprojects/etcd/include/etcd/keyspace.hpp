// The etcd records of one view of the store, with changes on top that have not been proposed yet.
// Without changes it is cheap to copy, and any thread may read it.
#pragma once

#include "etcd/records.hpp"
#include "store/lock_origin.hpp"
#include "store/object_view.hpp"

#include <map>
#include <optional>
#include <vector>

namespace holdfast::etcd {

/// That of an empty keyspace if there is none.
[[nodiscard]] head_record read_head(const msg::object_view& view);

/// What the members' memory and disks allow besides the quota, in bytes as head_record counts them.
struct space_limits {
  static constexpr std::uint64_t none = UINT64_MAX / 4;
  std::uint64_t live = none;
  std::uint64_t leased = none; ///< instead of `live`, for leases and for small keys on them, such as locks
  std::uint64_t history = none;
};

/// Keyspaces with the same one agree on every revision that both have.
using history_id = std::pair<std::uint64_t, std::uint64_t>;

class keyspace {
public:
  using visitor = std::function<bool(std::string_view key, const msg::object_ref& record)>;
  /// By key. Null: erased.
  using change_map = std::map<std::string, msg::object_ref, std::less<>>;

  explicit keyspace(msg::view_ptr view);

  /// Continues after a batch that has been proposed, and that the view may have already. Call it for each such batch
  /// in order, before any change. The transaction then conflicts unless the last of them is applied.
  void continue_after(std::shared_ptr<const keyspace> batch, msg::proposal_id proposal);
  /// Only the head and the changes of the result may be read.
  [[nodiscard]] std::shared_ptr<const keyspace> into_proposed() &&;

  [[nodiscard]] const msg::object_view& view() const { return *view_; }
  [[nodiscard]] history_id history() const { return {head.cluster_id, view_->lineage()}; }
  [[nodiscard]] msg::object_ref get(table which, std::string_view key) const;
  /// In key order, until `visit` returns false. It must not change the keyspace.
  void scan(table which, std::string_view from, const visitor& visit) const;

  /// These throw status when the changes no longer fit into a log entry.
  void put(table which, std::string_view key, std::string_view record);
  void put(table which, std::string_view key, msg::object_ref record);
  void erase(table which, std::string_view key);

  struct savepoint {
    head_record head;
    std::size_t steps = 0;
    std::size_t bytes = 0;
    std::size_t deferred = 0;
  };
  [[nodiscard]] savepoint save() const { return {head, undo_.size(), bytes_, deferred.size()}; }
  void roll_back(const savepoint& to);

  [[nodiscard]] const change_map& changes(table which) const {
    return changes_.at(static_cast<std::size_t>(which));
  }
  [[nodiscard]] bool has_changes() const { return !undo_.empty() || head != stored_head_; }
  /// Further requests should wait for the next entry.
  [[nodiscard]] bool batch_is_full() const;
  /// True if `later` has the head that this started from, so that no write lies in between.
  [[nodiscard]] bool is_current_in(const msg::object_view& later) const;
  /// It conflicts unless is_current_in() holds where it is applied.
  [[nodiscard]] msg::transaction to_transaction() const;

  head_record head;
  /// The store takes only transactions that delete something, so puts and grants are refused.
  bool deletions_only = false;
  space_limits room;
  msg::lock_origin origin;   ///< of the current request
  bool allows_large = false; ///< every node reads large_work_format
  std::vector<deferred_deletion>
      deferred; ///< by the last request, whose later operations must not see their keys

private:
  struct undo_step {
    table which;
    std::string key;
    std::optional<msg::object_ref> before; ///< nothing: it was unchanged
  };
  void change(table which, std::string_view key, msg::object_ref record);
  /// Scans the view and the first `layers` of: the proposed batches, then the changes of this one.
  void scan_layers(std::size_t layers, table which, std::string_view from, const visitor& visit) const;

  msg::view_ptr view_;
  std::vector<std::shared_ptr<const keyspace>> proposed_; ///< oldest first
  head_record stored_head_;
  msg::revision head_revision_; ///< 0: there is no head
  std::array<change_map, table_prefixes.size()> changes_;
  std::vector<undo_step> undo_;
  std::size_t bytes_ = 0; ///< an upper bound of the entry's size
};

} // namespace holdfast::etcd
