// Filters and meta-filters of lists (contract §3.6): decoding the query, testing objects, ordering.
// Pure: any thread.
#pragma once

#include "objects/error_body.hpp"
#include "objects/kinds.hpp"
#include "objects/text/go_time.hpp"
#include "objects/text/text_pattern.hpp"
#include "store/object_view.hpp"
#include "util/json_value.hpp"
#include "util/result.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace holdfast::api {

enum class filter_op : std::uint8_t { eq, ne, lt, lte, gt, gte, re, between, except, in, nin };

/// `Op(a,b,…)`, or a bare value, which means Eq. Commas separate only where the operator takes a list; the
/// name is matched without regard to case. Never fails: text that is no known call is an Eq of the whole
/// text.
struct filter_call {
  filter_op op = filter_op::eq;
  std::vector<std::string> args;
};
[[nodiscard]] filter_call parse_filter_value(std::string_view text);

/// What an index compares: booleans, numbers and addresses in order, text by bytes.
using filter_value = std::variant<std::monostate, bool, long double, instant, std::string>;

struct filter {
  const index_desc* index = nullptr; ///< null: a param's value
  std::string param;                 ///< name of the param when index is null
  filter_op op = filter_op::eq;
  std::vector<filter_value> args;
  std::optional<text_pattern> pattern; ///< of Re
  std::vector<std::string> texts{};    ///< the arguments of a param filter as text, for stored strings
  std::string field{};                 ///< path of the field that counts where the object has no such param
  bool may_be_misspelled = false;      ///< the name is no index, no field, and lacks "Params."
};

struct list_query {
  std::vector<filter> filters;
  const index_desc* sort = nullptr;
  bool reverse = false;
  std::size_t offset = 0;
  std::optional<std::size_t> limit;
  bool slim_meta = false;
  bool slim_params = false;
  bool reduced = false;     ///< without the fields that the server owns
  bool counts_only = false; ///< `range-only`: the answer is an empty list with the counts
  /// Changes each object before it is shown: opens its sealed values. Empty: none is changed.
  std::function<void(json::value& object, json::allocator& memory)> decode;
  bool only_params = false;        ///< `params=` was given
  std::vector<std::string> params; ///< keep these alone
  std::vector<std::string> warnings{}; ///< for the response; their number is bounded

  [[nodiscard]] bool reshapes() const { return slim_meta || slim_params || only_params || reduced || decode; }
};

using query_pairs = std::span<const std::pair<std::string, std::string>>;

/// Reads the query of a list. Throws nothing: an error is the contract's 406 body. A key that is neither index
/// nor meta-filter names a param, with or without `Params.` in front (API-11). For kinds without params it is an
/// error, because a misspelt filter must not list everything.
[[nodiscard]] msg::result<list_query, error_body> parse_list_query(const kind& desc, query_pairs query,
                                                                   std::string_view method);

/// True if no field, defined param or stored object has the filter's name, and it is written without `Params.`.
[[nodiscard]] bool names_nothing(const filter& f, const msg::object_view& view);

/// Adds a warning if a filter matches every object because it names nothing. A read does not fail, because the same request
/// would then fail or succeed depending on the stored params.
void warn_of_misspelled_filter(list_query& query, const msg::object_view& view);

/// True when the object passes every filter.
[[nodiscard]] bool passes(const std::vector<filter>& filters, const json::value& object);

/// What a filter without an index compares: the param, or else its field. Null if the object has neither.
[[nodiscard]] const json::value* param_or_field(const filter& f, const json::value& object, bool& is_field);
/// Arrays, objects and null become their JSON text.
[[nodiscard]] filter_value param_value(const json::value& v);

/// The value of an index in an object, for sorting.
[[nodiscard]] filter_value index_value(const index_desc& index, const json::value& object);
[[nodiscard]] bool less_value(const filter_value& a, const filter_value& b);

/// Empties the maps the query slims and marks the object Partial.
void reshape(const list_query& query, const kind& desc, json::value& object, json::allocator& memory);

} // namespace holdfast::api
