// When the cluster's token is replaced, and by what. Members call one another's API with it; it is an API token of
// net::cluster_holder, so every member checks it by itself. Each lives twice as long as it takes to the next one, so
// that calls under way never fail. Pure but for the random source; any thread.
// Requirements: TOK-01, TOK-02, TOK-03, TOK-04.
#pragma once

#include "store/cluster_records.hpp"
#include "store/system_secrets.hpp"

#include <chrono>
#include <optional>

namespace holdfast::rotation {

using wall_time = std::chrono::system_clock::time_point;

/// The record to write; nothing while the present token will do. `rotation`: age at which a token is replaced.
[[nodiscard]] std::optional<msg::token_record> next_token(const msg::token_record& present,
                                                          const msg::system_secrets& secrets,
                                                          std::chrono::seconds rotation, wall_time now);

/// Until when next_token() returns nothing for this token, if it does so now and the clock does not go back.
[[nodiscard]] wall_time token_due_at(const std::string& token, const msg::system_secrets& secrets,
                                     std::chrono::seconds rotation, wall_time now);

/// A token that ends all earlier ones at once.
[[nodiscard]] msg::token_record fresh_token(const msg::system_secrets& secrets, std::chrono::seconds rotation,
                                            wall_time now);

} // namespace holdfast::rotation
