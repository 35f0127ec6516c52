// Values of params against their schemas. Pure; any thread.
#pragma once

#include "objects/validation.hpp"

namespace holdfast::api {

/// param_violation() of each value in the map `after` that differs from the one in `before`. Either map may be null.
/// `allow_null`: clients that send whole objects use null for a value that is not set.
[[nodiscard]] std::vector<std::string> changed_param_violations(const json::value* before,
                                                                const json::value* after,
                                                                const transaction_draft& draft,
                                                                bool allow_null);

/// The first `Params` entry that breaks its param's schema, as the contract words it; empty when none does.
[[nodiscard]] std::string param_violation(std::string_view name, const json::value& v,
                                          const transaction_draft& draft);

} // namespace holdfast::api
