// Builds a JSON value from one YAML document. Pure.
#pragma once

#include "tools/holdfast/client/document.hpp"

namespace holdfast::cli {

enum class yaml_scalars {
  typed,
  as_written, ///< every scalar but null is a string; the tree has the same shape as with `typed`
  json, ///< as `typed`, but an unquoted string value gives a warning, or an error if it may be a comment
  json_types, ///< the same shape, but only JSON's booleans and numbers have a type, and an omitted value is ""
};

/// Null if the text has no document. With `lines`, the result is a list of any number of documents, and `lines` gets the line
/// at which each starts. Throws failure with `source` and the line.
[[nodiscard]] document read_yaml(std::string_view text, const std::string& source, yaml_scalars scalars,
                                 const warning_sink& warn, std::vector<std::size_t>* lines = nullptr);

} // namespace holdfast::cli
