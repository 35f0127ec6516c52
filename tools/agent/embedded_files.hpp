// Files of this folder that the agent writes to its host.
#pragma once

#include <string_view>

namespace holdfast::agent {

[[nodiscard]] std::string_view helper_script();
[[nodiscard]] std::string_view service_unit();

} // namespace holdfast::agent
