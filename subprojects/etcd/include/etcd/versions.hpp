// Reads and appends versions of keys, and keeps the indexes and counters in step with the history.
#pragma once

#include "etcd/key_range.hpp"
#include "etcd/keyspace.hpp"
#include "etcd_rpc.pb.h"
#include "util/memory_budgets.hpp"

#include <limits>

namespace holdfast::etcd {

/// Includes an unfinished revision (deletion.hpp), which clients must not see.
inline constexpr std::int64_t newest_revision = std::numeric_limits<std::int64_t>::max();

/// What the key whose history ends at `from` was at `revision`. Nothing if it did not exist.
[[nodiscard]] std::optional<key_version> version_at(const keyspace& keys, position from,
                                                    std::int64_t revision);
[[nodiscard]] std::optional<key_version> current_version(const keyspace& keys, std::string_view name);

/// Returns the number of keys in the range at `revision`, and appends the first `most` of them.
/// Without `counts_rest` it stops there.
std::int64_t collect_range(const keyspace& keys, key_range range, std::int64_t revision, std::size_t most,
                           std::vector<key_version>& out, bool counts_rest = true);

/// Stores `next`, whose `previous` this sets. Its lease must exist. Throws status at the quota or a lease's limit.
void append_version(keyspace& keys, key_version next);

/// Builds the changes of one revision.
class revision_writer {
public:
  explicit revision_writer(keyspace& keys) : keys_(keys), next_{keys.head.revision + 1, 0} {}

  /// `current` is the key's version before, if it exists.
  void put(std::string_view name, std::string_view value, std::int64_t lease,
           const std::optional<key_version>& current);
  void erase(std::string_view name);
  /// Leaves room for `count` later tombstones, and returns the position of the first.
  [[nodiscard]] position reserve(std::uint64_t count);

private:
  void append(key_version next);

  keyspace& keys_;
  position next_;
};

/// While it lives, a response_writer of this thread that outgrows the usual limit asks `extend` once for a higher one.
/// That may throw status.
class response_extension {
public:
  explicit response_extension(const std::function<std::size_t()>& extend);
  ~response_extension();
  response_extension(const response_extension&) = delete;
  response_extension& operator=(const response_extension&) = delete;

private:
  const std::function<std::size_t()>* outer_;
};

/// Copies versions into a response, and throws status when they exceed its limit.
class response_writer {
public:
  void copy(const key_version& from, pb::KeyValue& into, bool with_value = true);
  /// Leaves a large value to finish(), so that refusing a response does not cost its size. `into` must live until then.
  void copy_later(const key_version& from, pb::KeyValue& into, bool with_value = true);
  void finish();
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
  std::vector<std::pair<key_version, pb::KeyValue*>> pending_; ///< each version's record owns its value
  std::size_t bytes_ = 0;
  std::size_t most_ = msg::budgets().etcd_response;
  bool extended_ = false;
};

void set_header(const head_record& head, std::uint64_t member_id, pb::ResponseHeader& into);

} // namespace holdfast::etcd
