// How a standby reports that the other node responds, but does not accept it. The findings recognize the text.
#pragma once

#include <string_view>

namespace holdfast::msg {

/// The start of pair_report::trouble. The reason follows.
inline constexpr std::string_view pair_refusal = "the active node does not accept this node: ";

} // namespace holdfast::msg
