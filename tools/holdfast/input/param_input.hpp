// The VALUE of `set ID param NAME to VALUE`.
#pragma once

#include "tools/client/documents/document.hpp"
#include "tools/holdfast/input/schema_fit.hpp"

namespace holdfast::cli {

/// What the definition of a param says about its values.
struct param_traits {
  enum class wanted { any, string, other }; ///< `other`: the schema accepts no string
  wanted type = wanted::any;
  bool secure = false;
  schema_fit strings = schema_fit::allowed;
  schema_fit maps = schema_fit::allowed;
  schema_fit lists = schema_fit::allowed;
  std::string name{}; ///< for warnings
};

/// `definition` is a params object, or an empty one for an undeclared param.
[[nodiscard]] param_traits traits_of(const value& definition);

/// Reads JSON or YAML from the argument, a file or standard input, as drpcli does. Text that is no other value is kept
/// exactly, where YAML would fold its lines or cut it at a #. With value_types::json, the argument is the value itself: JSON,
/// or else a string. A secure value is a string unless its schema accepts none, or it is a map or list that the schema describes
/// or `types` asks for. Throws failure. For a secure param,
/// neither errors nor warnings quote the value or name its file, because that name may have been meant as the value.
[[nodiscard]] document read_param_value(const std::string& argument, const param_traits& param,
                                        value_types types, const warning_sink& warn);

} // namespace holdfast::cli
