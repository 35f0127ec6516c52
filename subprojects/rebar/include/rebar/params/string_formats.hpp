// The values of JSON Schema's keyword `format`. Pure: any thread.
#pragma once

#include <optional>
#include <string_view>

namespace holdfast::api {

/// Nothing if the format is not supported.
[[nodiscard]] std::optional<bool> matches_format(std::string_view format, std::string_view text);

} // namespace holdfast::api
