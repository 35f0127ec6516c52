// A JSON or YAML text as its author wrote it: the structure, and the spelling and line of each scalar. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <optional>
#include <vector>

namespace holdfast::cli {

struct written_scalar {
  std::string text;
  std::optional<value> typed{}; ///< null, a boolean or a number; nothing for a string
  std::size_t line = 0;
  bool is_plain = false; ///< YAML without quotes or a tag, so that the text decides the type
  bool has_unused_anchor = false;
  bool ends_at_hash = false; ///< as in `a #b`, where the comment may have been meant as text

  /// A YAML key without a value, as opposed to a written null.
  [[nodiscard]] bool is_omitted() const { return is_plain && text.empty(); }
};

struct repeated_key {
  std::string name;
  std::size_t line = 0;
};

struct written_document {
  /// The maps and lists of the document, with a position in `scalars` for each scalar. Null without a document.
  document shape;
  /// Of JSON, only numbers have an entry of their own.
  std::vector<written_scalar> scalars;
  bool is_yaml = false;
  std::optional<repeated_key> repeated; ///< the first in JSON; the YAML reader reports its own

  /// Null for a map or list.
  [[nodiscard]] const written_scalar* scalar(const value& node) const {
    return node.IsUint() ? &scalars.at(node.GetUint()) : nullptr;
  }
};

/// `text` must be valid for msg::read_json, whose result has the same shape.
[[nodiscard]] written_document written_json(const std::string& text);

} // namespace holdfast::cli
