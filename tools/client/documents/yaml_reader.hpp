// Builds a JSON value from one YAML document. Pure.
#pragma once

#include "tools/client/documents/written_document.hpp"

namespace holdfast::cli {

enum class yaml_scalars {
  typed,
  as_written, ///< every scalar but null is a string
  json, ///< as `typed`, but an unquoted string value gives a warning, or an error if it may be a comment
};

/// Null if the text has no document. With `lines`, the result is a list of any number of documents, and `lines` gets the line
/// at which each starts. `written` gets the spelling of the result. Throws failure with `source` and the line.
[[nodiscard]] document read_yaml(std::string_view text, const std::string& source, yaml_scalars scalars,
                                 const warning_sink& warn, std::vector<std::size_t>* lines = nullptr,
                                 written_document* written = nullptr);

} // namespace holdfast::cli
