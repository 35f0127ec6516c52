// What a command prints: JSON (two spaces, keys sorted), YAML, text or a table (contract §9).
#pragma once

#include "tools/client/documents/document.hpp"

#include <string>
#include <vector>

namespace holdfast::cli {

struct output_options {
  std::string format = "json";           ///< json, yaml, text, table, summary
  std::vector<std::string> print_fields; ///< columns; a path such as Meta.color is allowed
  bool no_header = false;
  bool no_color = false;
  std::size_t truncate_length = 40;
  bool format_given = false; ///< by a flag or a variable
  bool format_flag = false;  ///< by a flag
  bool show_secrets = false; ///< the command was run to obtain a secret

  /// Commands that print text by default print JSON. A variable does not do that: scripts that set one read the text.
  [[nodiscard]] bool wants_json() const { return format_flag && format == "json"; }
};

/// Throws failure "Unknown pretty format X" for anything but the five formats.
void check_format(const std::string& format);

/// The text of a value in the chosen format, ending in a newline. Strings print bare in text and table form.
[[nodiscard]] std::string render(const value& v, const output_options& options);

/// Masks the secrets at any depth, except those that `options` ask for. `path` leads to `v`, and ends in a dot.
void hide_secrets(value& v, const output_options& options, const std::string& path = {});

/// Whether a field or param of that name usually holds a secret.
[[nodiscard]] bool is_secret_name(const std::string& name);

/// The value a column name points at; dots go down into objects.
[[nodiscard]] const value* find_field(const value& row, const std::string& name);

using grid = std::vector<std::vector<std::string>>;
[[nodiscard]] std::string render_grid(const grid& lines, const std::string& separator, bool pad);

} // namespace holdfast::cli
