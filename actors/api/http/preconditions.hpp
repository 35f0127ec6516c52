// The conditional headers of a write (RFC 9110 §13). Pure.
#pragma once

#include "net/http/http_exchange.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::api {

/// What conditions are evaluated against.
struct resource_version {
  std::string etag;
  std::optional<std::int64_t> modified_s{}; ///< Unix time; only files have one
};

struct preconditions {
  std::string if_match{}; ///< empty: absent
  std::string if_none_match{};
  std::optional<std::int64_t> unmodified_since_s{}; ///< never set together with if_match, which overrides it

  [[nodiscard]] bool empty() const {
    return if_match.empty() && if_none_match.empty() && !unmodified_since_s;
  }

  /// The condition that does not hold, or an empty string. `current` is empty if the resource does not exist.
  [[nodiscard]] std::string violation(const std::optional<resource_version>& current) const;
};

/// Throws api_error 400 for a header that would otherwise protect nothing.
[[nodiscard]] preconditions read_preconditions(const net::http_head& head);

} // namespace holdfast::api
