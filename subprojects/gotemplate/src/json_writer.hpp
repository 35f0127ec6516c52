// Encodes values as Go's encoding/json does.
#pragma once

#include "runtime.hpp"

namespace holdfast::gotemplate {

/// Returns false, after partial output, for NaN, infinity, a complex number or an object without contents.
[[nodiscard]] bool write_json(text_builder& out, value data, bool escape_html);

/// Rewrites valid JSON with one element per line and two spaces per level.
void indent_json(text_builder& out, std::string_view json);

} // namespace holdfast::gotemplate
