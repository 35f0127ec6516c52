// The functions that templates can call.
#pragma once

#include "../runtime.hpp"

namespace holdfast::gotemplate {

struct function {
  std::string_view name;
  /// A letter per parameter: a(ny), b(ool), d(ictionary), f(loat64), i(nt), l(ist) or s(tring). A final "*" lets
  /// the last one occur any number of times, including none. The evaluator checks the arguments and charges for
  /// one pass over each s(tring); the body charges for all other work.
  std::string_view parameters;
  /// Null for `and` and `or`, whose arguments are evaluated lazily.
  value (*body)(context&, arguments);
  /// A second name, usually Sprig's "must" variant.
  std::string_view alias = {};
};

using function_table = std::span<const function>;

[[nodiscard]] function_table builtin_functions();
[[nodiscard]] function_table case_functions();
[[nodiscard]] function_table dictionary_functions();
[[nodiscard]] function_table encoding_functions();
[[nodiscard]] function_table escaping_functions();
[[nodiscard]] function_table list_functions();
[[nodiscard]] function_table number_functions();
[[nodiscard]] function_table path_functions();
[[nodiscard]] function_table regex_functions();
[[nodiscard]] function_table string_functions();
[[nodiscard]] function_table type_functions();

/// Returns null if there is none.
[[nodiscard]] const function* find_function(std::string_view name);
/// Returns null unless Sprig has the function and this library does not.
[[nodiscard]] const char* reason_for_unavailable_function(std::string_view name);

/// Sprig's lenient conversion: anything that is not a number becomes zero.
[[nodiscard]] std::int64_t coerce_to_int(context& ctx, value data);
/// Sprig's toStrings: drops nil elements, and turns any other value into a list of one.
[[nodiscard]] value coerce_to_strings(context& ctx, value data);

} // namespace holdfast::gotemplate
