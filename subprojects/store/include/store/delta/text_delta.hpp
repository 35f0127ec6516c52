// Describes a text by its differences from an earlier one. Pure; any thread. Fields as in util/wire.hpp:
//
//   varint  size of the result
//   then, until the delta ends: text to append; varint offset and varint size of a range of the base to append
//
// Any delta that yields the text is valid, so the search for matches may differ between releases.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::msg {

/// Compares at the speed of memcmp(), plus at most about 0.2 ms of searching. Finds matches only in their original order.
[[nodiscard]] std::string make_delta(std::string_view base, std::string_view text);

/// The size of the result; nothing if `delta` is malformed.
[[nodiscard]] std::optional<std::size_t> delta_result_size(std::string_view delta);

/// Nothing if `delta` is malformed or names a range outside `base`. Allocates delta_result_size() bytes.
[[nodiscard]] std::optional<std::string> apply_delta(std::string_view base, std::string_view delta);

} // namespace holdfast::msg
