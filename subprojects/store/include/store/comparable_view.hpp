// A view that can tell what changed since an earlier one, without a look at what stayed.
#pragma once

#include "store/object_view.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

/// Implemented by views of replicated state beside object_view; found by dynamic_cast. Any thread.
class comparable_view {
public:
  /// Null: that view has no such object. Both live as long as their view.
  using change_visitor =
      std::function<void(std::string_view key, const object_record* before, const object_record* now)>;

  virtual ~comparable_view() = default;
  /// Visits in key order the objects under a prefix that have another revision in `before`, or are in one of the two
  /// views alone. `before` is a view of the same kind, else std::bad_cast; null stands for an empty one.
  /// O(changes × log n); O(n) when the state was loaded anew in between.
  virtual void scan_changes(const object_view* before, std::string_view prefix,
                            const change_visitor& visit) const = 0;
  /// Every prefix that has, or had, objects.
  [[nodiscard]] virtual std::vector<std::string> prefixes() const { return {}; }
};

} // namespace holdfast::msg
