// Filters that a query does not spell out as its own pairs (contract §3.6): `filter=NAME` stands for the
// Queries of that object of `filters`, and `raw=` for the filters in its text. Pure: any thread.
// Requirement: API-35.
#pragma once

#include "objects/filters.hpp"
#include "store/object_view.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::api {

class identity;

using owned_query = std::vector<std::pair<std::string, std::string>>;

/// Adds the pair of "Name=Op(value)"; throws api_error 406 for a text without `=`.
void add_filter_text(const kind& desc, std::string_view text, owned_query& out);

/// The query with such filters spelled out, once: what they hold is not looked at again. Throws api_error: 406
/// for a filter that is not there or that `asker` may not get, 501 for a text that needs rendering.
[[nodiscard]] owned_query spelled_out(const kind& desc, query_pairs query, const msg::object_view& view,
                                      const identity& asker);

} // namespace holdfast::api
