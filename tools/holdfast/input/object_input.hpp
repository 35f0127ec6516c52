// Reads objects with the types of their fields in mind. Field names get their proper case, and a number or a boolean in
// a string field becomes the text that was written: `Version: 1.10` is "1.10". Pure. Throws failure.
#pragma once

#include "store/object_fields.hpp"
#include "tools/client/documents/value_review.hpp"

namespace holdfast::cli {

/// `kind` is a prefix of the API, "contents" for a pack, "meta" for a pack's metadata, or "prefs".
[[nodiscard]] document parse_object_input(std::string_view kind, const input_text& input,
                                          const warning_sink& warn);

/// The same for a merge patch. `null` clears a field, but a field without a value is left out: `Params:` with only comments
/// below it must not delete all params.
[[nodiscard]] document parse_object_changes(std::string_view kind, const input_text& input,
                                            const warning_sink& warn);

struct listed_object {
  std::string kind;
  std::string place;       ///< the source, the line of its document, and its position in a list
  document object;         ///< without Kind, and without fields that have no value
  document written_params; ///< of YAML: the text of each of its Params that is a scalar other than null
  std::vector<value_doubt> doubts;
  std::vector<std::string> valueless{}; ///< the fields that are written without a value
};

/// Gets the field Kind, or "", and the place. Returns a prefix of the API, or throws failure.
using kind_resolver = std::function<std::string(const std::string& stated, const std::string& place)>;

/// Any number of documents, each an object or a list of objects. An unknown field, a repeated key, doubtful YAML
/// and a key of Params or Meta without a value are errors.
[[nodiscard]] std::vector<listed_object> parse_object_list(const input_text& input,
                                                           const kind_resolver& kind_of);

/// Empty for a kind that has no commands; its objects are sent as they are.
[[nodiscard]] std::span<const api::field> fields_of(std::string_view kind);

/// Removes the fields that are `null` from a merge patch. `null` inside a map still removes that key.
void drop_null_fields(value& changes);

/// The fields of `object` that have content and are `null` in the merge patch.
[[nodiscard]] std::vector<std::string> cleared_fields(const value& object, const value& changes);

/// The fields that a merge patch sets to the values that they have. A patch omits them, so the server cannot say if
/// its rules change them.
[[nodiscard]] document unchanged_fields(std::string_view kind, const value& object, const value& changes);
/// Warns of those that differ in the result of the write.
void report_overridden(const value& unchanged, const value& result, const warning_sink& warn);

} // namespace holdfast::cli
