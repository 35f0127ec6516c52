// The format `summary`, which is meant for people and may change between releases. Pure.
#pragma once

#include "tools/client/output.hpp"

namespace holdfast::cli {

/// What to show for a UUID in the column with that label.
using name_lookup = std::function<std::string(const std::string& label, const std::string& id)>;

/// The columns for a command such as "jobs list"; none selects all fields. Each is `[LABEL=]PATH`, or
/// `PATH:COLUMN,COLUMN` for a list that is printed as a table of its own.
[[nodiscard]] std::vector<std::string> summary_columns(const std::string& command);

/// A list is a table, and an object has one line per field. `options.print_fields` overrides `columns`.
[[nodiscard]] std::string render_summary(const value& result, const std::vector<std::string>& columns,
                                         const output_options& options, const name_lookup& names);

} // namespace holdfast::cli
