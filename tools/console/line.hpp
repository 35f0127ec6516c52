// One line of the console's stream (docs/console.schema.json), read into plain values. A key that is missing or of another
// type counts as zero, false or empty, and keys that nobody asks for do no harm: so a later member's lines can be read.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::cli::console {

using fact = std::variant<bool, double, std::string>;

class line;
using line_ptr = std::shared_ptr<const line>;

/// Keys of inner objects are joined by dots: `Vip.Guard.Ready`. All texts are printable (client/documents/printable.hpp).
class line {
public:
  /// Null for anything but a JSON object.
  [[nodiscard]] static line_ptr parse(std::string_view json);

  [[nodiscard]] const fact* find(std::string_view key) const;
  [[nodiscard]] const std::string& text(std::string_view key) const;
  /// Within ±2^53, so that sums and differences fit 64 bits.
  [[nodiscard]] double number(std::string_view key) const;
  [[nodiscard]] std::int64_t whole(std::string_view key) const {
    return static_cast<std::int64_t>(number(key));
  }
  [[nodiscard]] bool flag(std::string_view key) const;
  /// The numbers of an inner object, by their own keys.
  [[nodiscard]] std::map<std::string, double> numbers_in(const std::string& key) const;
  /// The items of a list. An item that is no object has its value at the empty key.
  [[nodiscard]] const std::vector<line>& list(std::string_view key) const;
  /// The texts of a list, with commas between them.
  [[nodiscard]] std::string joined(std::string_view key) const;

  /// A copy with another text at that key.
  [[nodiscard]] line_ptr with(const std::string& key, std::string words) const;

  [[nodiscard]] const std::string& kind() const { return text("Kind"); }

private:
  struct reader;

  std::map<std::string, fact, std::less<>> facts_;
  std::map<std::string, std::vector<line>, std::less<>> lists_;
};

/// The line, or one without keys in the place of null.
[[nodiscard]] const line& or_empty(const line_ptr& maybe);

} // namespace holdfast::cli::console
