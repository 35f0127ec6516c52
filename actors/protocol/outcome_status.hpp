// Outcomes as HTTP status codes, for clients and between members. Pure.
#pragma once

#include "messages/outcome.hpp"

#include <algorithm>
#include <array>

namespace holdfast::protocol {

inline constexpr auto outcome_statuses = std::to_array<std::pair<msg::outcome, unsigned>>({
    {msg::outcome::done, 200},
    {msg::outcome::pending, 202},
    {msg::outcome::malformed, 400},
    {msg::outcome::unauthenticated, 401},
    {msg::outcome::forbidden, 403},
    {msg::outcome::not_found, 404},
    {msg::outcome::conflict, 409},
    {msg::outcome::too_large, 413},
    {msg::outcome::invalid, 422},
    {msg::outcome::throttled, 429},
    {msg::outcome::failed, 500},
    {msg::outcome::unsupported, 501},
    {msg::outcome::bad_peer, 502},
    {msg::outcome::unavailable, 503},
    {msg::outcome::unknown, 504},
    {msg::outcome::no_space, 507},
});

[[nodiscard]] constexpr unsigned to_status(msg::outcome outcome) {
  return std::ranges::find(outcome_statuses, outcome, &std::pair<msg::outcome, unsigned>::first)->second;
}

[[nodiscard]] constexpr msg::outcome to_outcome(unsigned status) {
  const auto* found = std::ranges::find(outcome_statuses, status, &std::pair<msg::outcome, unsigned>::second);
  return found != outcome_statuses.end() ? found->first : msg::outcome::bad_peer;
}

} // namespace holdfast::protocol
