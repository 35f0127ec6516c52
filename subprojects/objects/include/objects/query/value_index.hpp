// Indexes for equality filters on params and fields. One is built when a filter first needs it, and each later use brings it
// up to date from the objects that changed since. Writes therefore cost nothing, and params that nobody filters on take no
// memory. The indexes are in no log or snapshot, and hold no objects. Any thread; metered.
#pragma once

#include "objects/query/index_range.hpp"
#include "util/limit_values.hpp"

#include <map>
#include <mutex>

namespace holdfast::api {

class value_indexes {
public:
  /// Kinds with fewer objects are scanned.
  static constexpr std::size_t min_objects = 256;
  /// How many objects one request may index, so that it stays within its work limit. The next request continues.
  static constexpr std::size_t objects_per_request = 50'000;
  static inline const std::size_t default_max_bytes = msg::limit_of::filter_indexes;

  /// The least recently used indexes are dropped to stay within `max_bytes`.
  explicit value_indexes(std::size_t max_bytes = default_max_bytes) : max_bytes_(max_bytes) {}

  /// The objects of `view` that may pass the filter. Nothing if the caller must scan: the filter is no equality, the index
  /// is too large or newer than the view, or `allowance` did not suffice. It is reduced by the objects that were indexed.
  [[nodiscard]] std::optional<filter_rows> find(const msg::object_view& view, const kind& desc,
                                                const filter& wanted, std::size_t& allowance);

  /// An estimate of the memory of all indexes.
  [[nodiscard]] std::size_t bytes() const;

private:
  class index;
  struct slot {
    std::shared_ptr<const index> current;
    std::uint64_t last_use = 0;
  };

  [[nodiscard]] std::shared_ptr<const index> use(const std::string& name);
  void keep(const std::string& name, std::shared_ptr<const index> updated);

  const std::size_t max_bytes_;
  mutable std::mutex mutex_; ///< of the members below; never held while objects are read or an index is freed
  std::map<std::string, slot> slots_;
  std::size_t bytes_ = 0;
  std::uint64_t uses_ = 0;
};

} // namespace holdfast::api
