// What a websocket client registers for (contract §6): `<type>.<action>.<key>`, split on the first two dots;
// each part is `*` or a comma list, blanks trimmed, in which `\1` means '.', `\2` ',' and `\3` '*'. Pure: any
// thread.
#pragma once

#include "util/limit_values.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace holdfast::api {

inline const std::size_t longest_pattern_text = msg::limit_of::registration_text;

class event_pattern {
public:
  /// Nothing when the text has fewer than three parts, an empty part, or is too long.
  [[nodiscard]] static std::optional<event_pattern> parse(std::string_view text);

  [[nodiscard]] bool matches(std::string_view type, std::string_view action, std::string_view key) const;
  [[nodiscard]] const std::string& text() const { return text_; }

  /// A type and a key; an empty one stands for any.
  using subject = std::pair<std::string_view, std::string_view>;
  /// At most `most` subjects (at least 1) that cover every event which matches: long lists are widened to
  /// "any". The views point into this pattern.
  [[nodiscard]] std::vector<subject> subjects(std::size_t most) const;

private:
  struct part {
    bool any = false;
    std::vector<std::string_view> names; ///< into names_, sorted, each once
    [[nodiscard]] bool matches(std::string_view name) const;
  };
  [[nodiscard]] std::optional<part> parse_part(std::string_view text);

  std::string text_;
  std::shared_ptr<std::string>
      names_; ///< all parts' names without escapes; it never grows, so views stay good
  part type_, action_, key_;
};

/// A message from the client.
struct registration {
  bool add = true; ///< register, else deregister
  std::string pattern;
};
/// Nothing when the message is neither `register …` nor `deregister …`.
[[nodiscard]] std::optional<registration> parse_registration(std::string_view message);

} // namespace holdfast::api
