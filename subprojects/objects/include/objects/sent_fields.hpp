// Finds the fields that the rules of a kind store with another value than the client wrote. Pure.
#pragma once

#include "objects/kinds.hpp"
#include "util/json_value.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// A client sends an empty value also for a field that it leaves to the server, and an unchanged one for a field that
/// it has only read. So such a field counts as written only if the request names it.
class sent_fields {
public:
  /// Call it before the rules change `sent`. `before` is null for a new object. `is_whole`: the client has sent the
  /// whole object rather than a patch. `memory` holds the copies.
  sent_fields(const kind& desc, const json::value* before, const json::value& sent,
              std::span<const std::string> named, bool is_whole, json::allocator& memory);

  /// They show no text, because the client may lack the permission to read the object.
  [[nodiscard]] std::vector<std::string> warnings(const json::value& stored) const;

private:
  struct sent_field {
    std::string_view name;
    json::value content;
    bool is_written = false; ///< otherwise it is reported only if the kind has advice
  };

  const kind& desc_;
  std::vector<sent_field> fields_;
  json::value meta_{rapidjson::kObjectType}; ///< the keys that the client has set
};

} // namespace holdfast::api
