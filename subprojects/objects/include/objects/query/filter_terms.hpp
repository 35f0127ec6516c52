// Turns the value that a filter compares, and the filter's arguments, into terms of a value index. An object passes an Eq or
// In filter only if its term is one of the filter's terms. No term is the start of another. Pure; any thread.
#pragma once

#include "objects/filters.hpp"

#include <set>

namespace holdfast::api {

/// Longer values share the term of their first bytes.
inline constexpr std::size_t max_term_value_bytes = 96;

/// Whether the filter tests a single value of each object for equality.
[[nodiscard]] bool is_equality(const filter& wanted);

/// The term of the value that `wanted` compares in `object`, whatever its arguments are. Empty if there is no such value.
[[nodiscard]] std::string object_term(const filter& wanted, const json::value& object);

/// The terms of all objects that may pass an equality filter.
[[nodiscard]] std::set<std::string> argument_terms(const filter& wanted);

/// Whether every object with this one of a filter's terms passes the filter.
[[nodiscard]] bool is_exact_term(std::string_view term);

} // namespace holdfast::api
