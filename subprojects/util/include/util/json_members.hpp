// Finds the parts of stored JSON text without parsing them. Nothing is validated: malformed text gives arbitrary
// parts, but no read outside it. Pure; any thread; no allocation or recursion.
#pragma once

#include <optional>
#include <string_view>

namespace holdfast::json {

struct raw_member {
  std::string_view name;  ///< without quotes, still escaped
  std::string_view value; ///< JSON text
};

/// Iterates over the members of an object or the elements of an array. All views point into the source text.
class member_cursor {
public:
  /// `text` begins with the opening bracket, or at or before the comma that precedes a member.
  explicit member_cursor(std::string_view text) : rest_(text) {}

  /// Moves to the value of the next member. Nothing at the end of the object.
  [[nodiscard]] std::optional<std::string_view> next_name();
  /// Moves past that value, in time linear in its size.
  std::string_view take_value();
  /// Empty at the end of the array.
  [[nodiscard]] std::string_view next_element();
  [[nodiscard]] std::string_view rest() const { return rest_; }

private:
  bool skip_one_of(char first, char second);
  void skip_spaces();

  std::string_view rest_;
};

/// The content of a string value, still escaped. Any other value is returned as it is.
[[nodiscard]] constexpr std::string_view unquoted(std::string_view raw) {
  return raw.size() >= 2 && raw.front() == '"' ? raw.substr(1, raw.size() - 2) : raw;
}

} // namespace holdfast::json
