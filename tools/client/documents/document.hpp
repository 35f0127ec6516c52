// JSON values as the CLI handles them: reading arguments in any of the forms the grammar allows, comparing,
// merging, and making the patch that `update` sends.
//
// Single-threaded. Every function here throws cli::failure with a text for people when the input is bad.
#pragma once

#include "util/json_value.hpp"

#include <rapidjson/document.h>

#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cli {

using value = rapidjson::Value;
using document = rapidjson::Document;

/// Ends a command with exit code 1 and `Error: <what>` on stderr.
struct failure : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Gets what is doubtful in an input that can still be read. Where it is empty, such input is an error.
using warning_sink = std::function<void(const std::string&)>;

inline constexpr auto& string_value = json::make_text;
[[nodiscard]] std::string string_of(const value& string);

/// The types of values that are not JSON.
enum class value_types {
  unset, ///< as `yaml`, with a warning for each value that does not print as it was written
  yaml,  ///< --as-yaml: YAML 1.1, as in drpcli and 0.3.0
  json,  ///< --as-json: whatever is not JSON is a string, as in 0.2.0
};

/// The text behind an argument, after util::decode_text unless it is the argument itself.
struct input_text {
  std::string text;
  std::string source;      ///< for errors
  bool is_literal = false; ///< the argument names neither a file nor standard input
  value_types types = value_types::unset;
  /// Whether a warning may show the value of that param. Empty: it may show none.
  std::function<bool(const std::string& param)> shows_param{};
};

struct written_document;

/// `-` is standard input, and the name of a regular file or a pipe is its content.
[[nodiscard]] input_text read_input(const std::string& argument, value_types types = value_types::unset);
/// Whether the argument is a file name that ends in .json, .yaml or .yml.
[[nodiscard]] bool names_document(std::string_view argument);
/// Whether the text starts as JSON does, with a bracket and a double quote.
[[nodiscard]] bool looks_like_json(std::string_view text);

/// Any JSON or YAML value, with the types of YAML whatever `input.types` says. `written` gets its spelling.
/// `lines` applies to YAML, as in read_yaml().
[[nodiscard]] document parse_input(const input_text& input, const warning_sink& warn,
                                   written_document* written = nullptr,
                                   std::vector<std::size_t>* lines = nullptr);

/// Parses JSON; `where` names the source in the error text.
[[nodiscard]] document parse_json(std::string_view text, std::string_view where);

/// Parses one map or list in JSON or YAML; `where` names the source in the error text.
[[nodiscard]] document parse_document(const std::string& text, const std::string& where,
                                      const warning_sink& warn = {});

/// Reads an argument: `-` is standard input, the name of a readable file is its content, anything else is the
/// text itself. The content may be JSON or YAML (contract §9).
[[nodiscard]] document read_argument(const std::string& argument, const warning_sink& warn = {},
                                     value_types types = value_types::unset);
/// The same for an input that has been read. `doubtful_yaml` is the sink of parse_input(). With `input.shows_param`, the
/// input is a map of params.
[[nodiscard]] document parse_argument(const input_text& input, const warning_sink& warn,
                                      const warning_sink& doubtful_yaml);

/// The bytes behind an argument that is a file name or `-`.
[[nodiscard]] std::string read_bytes(const std::string& path);

/// A word of the command line as a JSON value: valid JSON stays what it is, anything else is a string.
[[nodiscard]] document word_to_json(const std::string& word);

inline constexpr auto& to_compact = json::compact;

/// A copy of `v` with the keys of every object in order: server key order never shows in output.
[[nodiscard]] document sorted(const value& v);

/// RFC 7396 merge of `change` into `target`.
void merge(value& target, const value& change, document::AllocatorType& alloc);

/// The RFC 6902 patch from one object to another as the existing client makes it (contract §3.5): maps key by
/// key, scalars and arrays whole, a `test` of the old value before each replace or remove.
[[nodiscard]] document make_patch(const value& before, const value& after);

/// The same with one `test` of the whole reference object in front instead (`--ref`).
[[nodiscard]] document make_patch_against(const value& reference, const value& before, const value& after);

} // namespace holdfast::cli
