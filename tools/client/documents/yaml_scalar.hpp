// The type of an unquoted YAML scalar, as drpcli resolves it (YAML 1.1 without base-60 numbers). Pure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <optional>

namespace holdfast::cli {

/// Null, a boolean or a number; nothing for a string. `.inf` and `.nan` give a double that is not finite.
[[nodiscard]] std::optional<value> resolve_plain_scalar(std::string_view text);

} // namespace holdfast::cli
