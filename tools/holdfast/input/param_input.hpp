// The VALUE of `set ID param NAME to VALUE`.
#pragma once

#include "tools/holdfast/client/document.hpp"

namespace holdfast::cli {

/// Reads JSON or YAML from the argument, a file or standard input, as drpcli does. Text that is no other value is kept
/// exactly, where YAML would fold its lines or cut it at a #. `wants_string`: the param's schema has that type, so nothing
/// is read as YAML. Throws failure, which never quotes the value.
[[nodiscard]] document read_param_value(const std::string& argument, bool wants_string,
                                        const warning_sink& warn);

} // namespace holdfast::cli
