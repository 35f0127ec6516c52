// Finds the machines that a restored state would erase. Pure; any thread.
#pragma once

#include "store/object_view.hpp"

#include <string>

namespace holdfast::cli {

/// Names the machines that are in an installer's bootenv or have one ahead in their task list. Empty if there are none.
[[nodiscard]] std::string pending_installations_warning(const msg::object_view& view);

} // namespace holdfast::cli
