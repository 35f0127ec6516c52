// Compiles regular expressions. RE2 cannot be interrupted and allocates outside the arena, so both are bounded here.
#pragma once

#include "../runtime.hpp"

namespace holdfast::gotemplate {

/// The result may be invalid. It remains alive until the next call with the same context.
[[nodiscard]] const re2::RE2& compile_pattern(context& ctx, std::string_view pattern);

} // namespace holdfast::gotemplate
