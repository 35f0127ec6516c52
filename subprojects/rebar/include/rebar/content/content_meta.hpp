// The meta block of a content pack (contract §5.2) and the rules that follow from its name. Pure.
#pragma once

#include "util/json_value.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// Gives `meta` its full form in place: every key, texts checked, Type, Writable and Overwritable set from
/// the name. Returns the reason for refusing, or nothing.
[[nodiscard]] std::optional<std::string> shape_content_meta(json::value& meta, json::allocator& memory);

/// How error texts call a layer: `<Type>-<Name>`.
[[nodiscard]] std::string layer_label(const json::value& meta);

/// True for the packs whose objects others may cover.
[[nodiscard]] bool is_overwritable(std::string_view content_name);

} // namespace holdfast::api
