// Data and methods that the embedding program provides on demand: the counterpart of a Go struct.
#pragma once

#include <gotemplate/value.hpp>

#include <optional>

namespace holdfast::gotemplate {

class context;

/// Methods fail by throwing `error`. They allocate results from `context::memory` and call `context::charge`
/// before work whose cost depends on input.
class object {
public:
  virtual ~object() = default;

  /// Appears in errors and in the output of %T.
  [[nodiscard]] virtual std::string_view type_name() const = 0;

  /// Reads a field or calls a method. Returns nullopt if there is none of that name. A piped value is the last
  /// argument. The span is valid during the call; its values remain valid as long as the context.
  [[nodiscard]] virtual std::optional<value> member(context&, std::string_view name, arguments) const = 0;

  /// The list or dictionary that represents the object in `range`, `index`, `len`, list and dictionary
  /// functions, printing and JSON. Called at most once per context.
  [[nodiscard]] virtual std::optional<value> contents(context&) const { return std::nullopt; }

  /// A string to print instead of `contents`, like Go's String method.
  [[nodiscard]] virtual std::optional<value> text(context&) const { return std::nullopt; }

  /// A string of valid JSON to encode instead of `contents`, for example to keep the order of fields.
  [[nodiscard]] virtual std::optional<value> json(context&) const { return std::nullopt; }

  /// Whether `if` takes the object as true. Override it for a collection that can be empty.
  [[nodiscard]] virtual bool truth(context&) const { return true; }
};

/// Throws `error` unless there are exactly `count` arguments.
void expect_arguments(arguments given, std::size_t count);

} // namespace holdfast::gotemplate
