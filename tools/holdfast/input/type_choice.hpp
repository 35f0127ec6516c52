// Chooses between the two readings of unquoted YAML values such as `no` and `0755` (see value_types). Pure.
#pragma once

#include "tools/holdfast/input/yaml_reader.hpp"

#include <vector>

namespace holdfast::cli {

/// Another reading of a document that parse_input() has accepted. It has the same shape, and repeats no warning.
[[nodiscard]] document reread_yaml(const input_text& input, yaml_scalars scalars);

class type_choice {
public:
  /// `alloc` is that of the document that apply() changes. Both arguments must outlive this object.
  type_choice(const input_text& input, document::AllocatorType& alloc) : input_(input), alloc_(alloc) {}

  /// Gives the scalars in `typed` the chosen types. `as_json` is the same node in the reading `json_types`, and `place`
  /// names it in the warning.
  void apply(value& typed, const value& as_json, const std::string& place);

  /// Gives one warning for the document, if the readings differ and the user chose none. It names no value, and no key
  /// inside a param's value, because those may be secret.
  void report(const warning_sink& warn) const;

private:
  /// Returns whether the readings differ.
  bool choose(value& typed, const value& as_json);

  const input_text& input_;
  document::AllocatorType& alloc_;
  std::vector<std::string> places_;
};

} // namespace holdfast::cli
