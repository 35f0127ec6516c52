// Regular expressions of clients: list filters and the patterns of param schemas. RE2 never backtracks, and
// its dialect is that of Go, in which clients of the original write. Pure: any thread.
#pragma once

#include "util/result.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace re2 {
class RE2;
}

namespace holdfast::api {

class text_pattern {
public:
  /// The pattern, or why the text is none that may be used here (limits pattern-length and pattern-size).
  [[nodiscard]] static msg::result<text_pattern> compile(std::string_view text);

  /// True when the pattern matches somewhere in `text` (UTF-8). Announces its cost to the work meter.
  [[nodiscard]] bool found_in(std::string_view text) const;

private:
  explicit text_pattern(std::shared_ptr<const re2::RE2> program);
  std::shared_ptr<const re2::RE2> program_;
  std::uint64_t size_; ///< instructions
};

} // namespace holdfast::api
