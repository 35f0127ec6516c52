// Explains why the server has refused a name. The server's own message must equal Digital Rebar's, which gives no reason.
#pragma once

#include <string>
#include <string_view>

namespace holdfast::cli {

/// `message`, followed by the rule if it ends like "Invalid Name `x`". `model` is the error's Model. Pure.
[[nodiscard]] std::string with_name_hint(std::string_view model, const std::string& message);

} // namespace holdfast::cli
