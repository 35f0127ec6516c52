// Maps filters and sort orders to the indexes that can answer them: unique values, references and derived terms.
// Pure; any thread.
#pragma once

#include "objects/filters.hpp"
#include "objects/query/projection.hpp"
#include "store/store_state.hpp"

namespace holdfast::api {

/// The rows of an index that begin with `start`, each of which stands for one object.
struct index_range {
  std::string_view prefix;
  std::string start;         ///< ends with a separator
  replay::object_map rows{}; ///< of an index outside the store, for which `prefix` is empty

  /// The position of the first row in its prefix, and the number of rows. O(log² n).
  [[nodiscard]] std::pair<std::size_t, std::size_t> bounds(const msg::object_view& view) const;
  [[nodiscard]] std::string row_at(const msg::object_view& view, std::size_t position) const;
  /// Visits the objects' keys, from the row `start + from` on, while the visitor returns true.
  void each_key(const msg::object_view& view, std::string_view from,
                const std::function<bool(std::string_view key)>& visit) const;
};

/// The ranges that hold all objects that pass a filter. No object is in two of them, and none is empty.
struct filter_rows {
  std::vector<index_range> ranges;
  std::size_t count = 0;
  bool exact = true; ///< each of the objects passes

  void add(const msg::object_view& view, index_range range, bool all_pass);
  [[nodiscard]] std::vector<std::string> sorted_keys(const msg::object_view& view) const;
};

/// A term of the store's derived index. `escaped` is as in JSON, and so has no zero byte.
[[nodiscard]] std::string index_term(std::string_view name, std::string_view escaped);

/// The objects with this term, in key order. Writes that are not committed yet are not reflected.
[[nodiscard]] index_range term_range(std::string_view name, std::string_view text);

/// Exactly the objects that pass the filter, in key order; nothing if no index has them.
[[nodiscard]] std::optional<index_range> filter_range(const kind& desc, const filter& wanted);

/// All objects in the order of `sort`; nothing if no index has that order.
[[nodiscard]] std::optional<index_range> sort_range(const kind& desc, const index_desc& sort,
                                                    const msg::object_view& view);

/// The parts of an object that the filters read. They outlive the result.
[[nodiscard]] projection filtered_parts(std::span<const filter> filters);

} // namespace holdfast::api
