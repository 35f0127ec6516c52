// Versions of content packs, and the ranges of them that other packs ask for (contract §5.2). Pure.
// Requirement: API-08.
#pragma once

#include <optional>
#include <string_view>

namespace holdfast::api {

/// True for one to three numbers with dots between them. A leading v, and all from the first - or + on, do not
/// count. An empty text and "Unspecified", which clients write for none, stand for 0.0.0.
[[nodiscard]] bool is_pack_version(std::string_view text);

/// Whether `version` lies in `range`; nothing when `range` is none. A range has alternatives with `||` between
/// them, each of conditions with blanks between them: one of `< <= > >= = == != !` or nothing, and a version
/// that may end in `x` for any number (">=3.12.x <5"). An empty range holds every version, and no other range
/// holds a text that is no version.
[[nodiscard]] std::optional<bool> version_meets(std::string_view version, std::string_view range);

} // namespace holdfast::api
