// The kinds of objects that came to the API after its version 4.8. The server keeps them as data and has no
// rules for them (contract §3.1). Static data: any thread. Requirement: API-35.
#pragma once

#include "objects/kinds.hpp"

#include <vector>

namespace holdfast::api {

/// Their rows for the table of kinds, without the indexes that all kinds have and without `rules`.
[[nodiscard]] std::vector<kind> newer_kinds();

} // namespace holdfast::api
