// YAML that readers of versions 1.1 and 1.2 all read back as the same value. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

namespace holdfast::cli {

[[nodiscard]] std::string to_yaml(const value& v);

} // namespace holdfast::cli
