// Parsing of Go's text/template language.
#pragma once

#include <gotemplate/error.hpp>
#include <gotemplate/limits.hpp>

#include <memory>
#include <string_view>
#include <vector>

namespace holdfast::gotemplate {

struct parsed_template;

/// Immutable, so threads may share it.
using template_ptr = std::shared_ptr<const parsed_template>;

/// Copies the source. Applies `source_bytes` and `depth`, takes time about linear in the source, and throws `error`.
[[nodiscard]] template_ptr parse(std::string_view name, std::string_view source, const limits& bounds = {});

/// The names in `template` actions that the source does not define itself, sorted and without duplicates.
[[nodiscard]] const std::vector<std::string>& included_names(const parsed_template& parsed);

/// Whether the source has this name, or a `define` or `block` of this name.
[[nodiscard]] bool defines(const parsed_template& parsed, std::string_view name);

/// The names of all available functions, sorted.
[[nodiscard]] std::vector<std::string_view> function_names();

} // namespace holdfast::gotemplate
